-- Only the default dialect accepts these forms. A literal is converted before its session is known,
-- and must still be refused as the same text in a column would be.
SELECT 'urn:uuid:00000000-0000-0000-0000-000000000001'::uuid
  => error 22P02
SELECT ' 00000000-0000-0000-0000-000000000001'::uuid
  => error 22P02
SELECT '{urn:uuid:00000000-0000-0000-0000-000000000001}'::uuid[]
  => error 22P02
CREATE TABLE hosts (address inet)
INSERT INTO hosts VALUES (' 10.0.0.1')
  => error 22P02
-- The dialects give the name json to different types.
SELECT '{json}'::text::regtype[]::oid[] AS types
  => types: {114}
SET dialect = cockroachdb; SELECT '{json}'::text::regtype[]::oid[] AS types
  != types: {3802}
