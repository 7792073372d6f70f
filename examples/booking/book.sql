-- This script has a bug: the check and the insert are separate transactions, so two guests can both
-- find the room free. BEGIN before the SELECT and COMMIT at the end correct it.
\set room random(1, :rooms)
\set night random_zipfian(1, 30, 1.1)
SELECT count(*) AS taken FROM bookings WHERE room = :room AND night = :night \gset
\if :taken = 0
INSERT INTO bookings (room, night, guest) VALUES (:room, :night, :client_id);
\endif
