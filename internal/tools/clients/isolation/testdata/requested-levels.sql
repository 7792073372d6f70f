-- A transaction gets the level that it asks for.
-- > read committed
-- > read committed
-- > repeatable read
-- > read committed
SHOW default_transaction_isolation;
BEGIN ISOLATION LEVEL READ COMMITTED;
SHOW transaction_isolation;
COMMIT;
BEGIN ISOLATION LEVEL REPEATABLE READ;
SHOW transaction_isolation;
COMMIT;
SET default_transaction_isolation = 'read committed';
SHOW default_transaction_isolation;
