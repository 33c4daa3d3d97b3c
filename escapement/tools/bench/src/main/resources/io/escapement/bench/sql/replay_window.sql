update escapement.ledger set replay_window = ? * interval '1 second'
