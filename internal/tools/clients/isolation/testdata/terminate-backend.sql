-- postgres.js tests its reconnection with this statement.
-- > 0
SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE application_name = 'nobody';
