SELECT lo_creat(-1) > 0, lo_create(7)
  => ?column?|lo_create: t|7
SELECT lo_create(7)
  => error 23505
BEGIN; SELECT lo_open(7, 393216), lowrite(0, repeat('abcde', 8000)::bytea), lo_lseek64(0, 16382, 0), loread(0, 4), lo_tell(0)
  => lo_open|lowrite|lo_lseek64|loread|lo_tell: 0|40000|16382|\x63646561|16386
SELECT lo_truncate(0, 16385), lo_lseek(0, 40000, 2), lowrite(0, 'z'), lo_get(7, 16383, 4), md5(lo_get(7)), lo_close(0)
  => lo_truncate|lo_lseek|lowrite|lo_get|md5|lo_close: 0|56385|1|\x64656162|5e0c30847f917dab4aef27154c003154|0
COMMIT; SELECT lo_get(7, 16383, 4), md5(lo_get(7))
  => lo_get|md5: \x64650000|96362af8b31f5fec23b9c133e19cee98
SELECT loread(0, 1)
  => error 42704
SELECT lowrite(lo_open(7, 262144), 'x')
  => error 55000
SELECT lo_lseek(lo_open(7, 262144), -1, 0)
  => error 22023
BEGIN; SELECT lo_unlink(7); ROLLBACK; SELECT lo_put(7, 1, 'X'), lo_get(7, 0, 3), lo_get(7, 99999, 1)
  => lo_put|lo_get|lo_get: |\x616263|\x
CREATE ROLE blob_reader; SET ROLE blob_reader; SELECT lo_get(7)
  => error 42501
CREATE TABLE files (id int PRIMARY KEY, content oid)
INSERT INTO files VALUES (1, lo_from_bytea(0, 'x')), (2, 7)
DELETE FROM files WHERE id = 2 RETURNING lo_unlink(content)
  => lo_unlink: 1
SELECT lo_get(content) FROM files
  => lo_get: \x78
SELECT lo_get(7)
  => error 42704

-- A rollback to a savepoint closes the later descriptors. It reopens none, and restores no position.
SELECT lo_from_bytea(8, 'abc')
  => lo_from_bytea: 8
BEGIN; SELECT lo_open(8, 262144), lo_open(8, 262144); SAVEPOINT s; SELECT lo_lseek(0, 2, 0), lo_close(1), lo_open(8, 262144), lo_open(8, 262144)
  => lo_lseek|lo_close|lo_open|lo_open: 2|0|1|2
ROLLBACK TO s; SELECT lo_tell(0), lo_open(8, 262144), lo_open(8, 262144)
  => lo_tell|lo_open|lo_open: 2|1|2
SELECT lo_lseek(0, -9, 1)
  => error 22023
ROLLBACK TO s; SELECT lo_tell(0)
  => lo_tell: 2
ROLLBACK
