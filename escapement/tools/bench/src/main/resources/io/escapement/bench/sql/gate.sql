-- Blocks transactions that advance a position, but no readers.
lock table escapement.ingest_position in exclusive mode
