-- Only by a V file that it lacks can 0.4.0 tell that a later version has created a ledger. Its
-- migrate would otherwise replace the later functions by its own.
do $$ begin end $$;
