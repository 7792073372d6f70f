-- book.sql without its bug. The lock on the room makes a second guest wait until the first has committed.
\set room random(1, :rooms)
\set night random_zipfian(1, 30, 1.1)
BEGIN;
SELECT id FROM rooms WHERE id = :room FOR UPDATE;
SELECT count(*) AS taken FROM bookings WHERE room = :room AND night = :night \gset
\if :taken = 0
INSERT INTO bookings (room, night, guest) VALUES (:room, :night, :client_id);
\endif
COMMIT;
