-- A schema with one of everything that pg_dump must carry between this database and PostgreSQL.
CREATE SCHEMA audit;
CREATE EXTENSION citext;
CREATE EXTENSION pgcrypto;
CREATE EXTENSION "uuid-ossp";
CREATE TYPE stage AS ENUM ('draft', 'it''s out', 'gone');
CREATE TYPE audit.verb AS ENUM ('INSERT', 'UPDATE', 'DELETE');
CREATE SEQUENCE tickets AS integer START 100 INCREMENT 5 MAXVALUE 100000 CYCLE;

CREATE FUNCTION slug(title text) RETURNS text LANGUAGE sql IMMUTABLE STRICT
  AS $$ SELECT replace(lower(title), ' ', '-') $$;

CREATE TABLE authors (
  id serial PRIMARY KEY,
  email citext NOT NULL UNIQUE,
  "Full Name" varchar(80) NOT NULL DEFAULT 'anonymous' CHECK (length("Full Name") > 0),
  mentor integer REFERENCES authors ON DELETE SET NULL DEFERRABLE INITIALLY DEFERRED,
  token uuid NOT NULL DEFAULT uuid_generate_v4(),
  salt bytea DEFAULT gen_random_bytes(4),
  obsolete text,
  joined timestamptz(3) NOT NULL DEFAULT now(),
  active boolean DEFAULT true
);
ALTER TABLE authors DROP COLUMN obsolete;

CREATE TABLE books (
  id bigint GENERATED ALWAYS AS IDENTITY (START WITH 10 INCREMENT BY 2) PRIMARY KEY,
  author integer NOT NULL REFERENCES authors ON UPDATE CASCADE ON DELETE CASCADE,
  title text NOT NULL,
  stage stage NOT NULL DEFAULT 'draft',
  history stage[] DEFAULT ARRAY['draft']::stage[],
  ticket integer DEFAULT nextval('tickets'),
  price numeric(8, 2) CONSTRAINT price_range CHECK (price BETWEEN 0 AND 1000),
  pages smallint CHECK (CASE WHEN stage = 'gone' THEN true ELSE coalesce(pages, 1) > 0 END),
  sheets integer GENERATED ALWAYS AS (pages / 2) STORED,
  weight double precision DEFAULT -1.5,
  kind varchar(10) CHECK (kind IN ('paper', 'audio')),
  tags text[] NOT NULL DEFAULT '{}',
  facts jsonb DEFAULT '{"n": 0}',
  raw json,
  published date DEFAULT CURRENT_DATE,
  loan interval DEFAULT interval '14 days',
  origin inet,
  UNIQUE (author, title)
);
CREATE INDEX books_by_slug ON books (slug(title), price DESC) INCLUDE (pages);
CREATE UNIQUE INDEX books_in_print ON books (lower(title)) WHERE stage <> 'gone';
CREATE INDEX books_by_facts ON books USING gin (facts);
CREATE INDEX books_by_isbn ON books ((facts ->> 'isbn'));

CREATE TABLE shelves (
  author integer, title text, place integer UNIQUE DEFERRABLE,
  PRIMARY KEY (author, title),
  FOREIGN KEY (author, title) REFERENCES books (author, title) MATCH FULL
);
CREATE TABLE audit.log (n bigserial, verb audit.verb, title text, at timestamp DEFAULT (now() AT TIME ZONE 'UTC'));
ALTER TABLE audit.log ADD CONSTRAINT has_title CHECK (title <> '') NOT VALID;

CREATE FUNCTION audit.record() RETURNS trigger LANGUAGE plpgsql SET search_path = audit AS $$
BEGIN
  INSERT INTO log (verb, title) VALUES (TG_OP::verb, coalesce(NEW.title, OLD.title));
  RETURN NULL;
END $$;
CREATE TRIGGER changed AFTER INSERT OR DELETE OR UPDATE OF title ON books FOR EACH ROW EXECUTE FUNCTION audit.record();
CREATE FUNCTION titles(of_author integer, at_most integer DEFAULT 10) RETURNS TABLE (title text, pages smallint)
  LANGUAGE sql STABLE AS $$ SELECT title, pages FROM books WHERE author = of_author ORDER BY 1 LIMIT at_most $$;
CREATE PROCEDURE retire(book bigint) LANGUAGE sql AS $$ UPDATE books SET stage = 'gone' WHERE id = book $$;

CREATE VIEW works AS SELECT a.email, b.*, slug(b.title) FROM authors a JOIN books b ON b.author = a.id WHERE b.stage <> 'gone'::stage;
CREATE VIEW audit.totals (who, books, sum) AS
  WITH priced AS (SELECT email, price FROM works WHERE kind = ANY (ARRAY['paper', 'audio']))
  SELECT email, count(*), sum(price) FILTER (WHERE price > 0) FROM priced GROUP BY email;

COMMENT ON SCHEMA audit IS 'who changed what';
COMMENT ON TYPE stage IS 'life cycle';
COMMENT ON TABLE books IS 'one row per edition';
COMMENT ON COLUMN books.price IS 'in euros; the buyer''s';
COMMENT ON INDEX books_by_slug IS 'for URLs';
COMMENT ON CONSTRAINT price_range ON books IS 'catches typos';
COMMENT ON VIEW works IS 'in print';
COMMENT ON SEQUENCE tickets IS 'for the queue';
COMMENT ON FUNCTION slug(text) IS 'for URLs';
COMMENT ON TRIGGER changed ON books IS 'fills the log';

INSERT INTO authors (email, "Full Name", mentor, token, salt, joined) VALUES
  ('Ann@example.test', E'Ann\tÅberg\\', 2, '00000000-0000-0000-0000-000000000001', '\x00ff', '2020-01-02 03:04:05.678+02'),
  ('bob@example.test', E'Bob\nBrown', NULL, '00000000-0000-0000-0000-000000000002', NULL, 'infinity');
INSERT INTO books (author, title, stage, price, pages, weight, kind, tags, facts, raw, published, loan, origin) VALUES
  (1, 'First Book', 'it''s out', 9.5, 101, 0.1, 'paper', '{a,"b c",NULL}', '{"isbn": "1", "list": [1, null]}', '{"b":1,  "a":2}', '0044-03-15 BC', '1 year -2 days 03:00:00', '10.0.0.1/8'),
  (2, '\.', 'draft', NULL, NULL, 'NaN', 'audio', '{}', NULL, NULL, NULL, NULL, '::1');
INSERT INTO shelves VALUES (1, 'First Book', 1);
UPDATE audit.log SET at = '2020-01-01';
CREATE MATERIALIZED VIEW popular AS SELECT author, count(*) AS n FROM books GROUP BY author;
CREATE UNIQUE INDEX ON popular (author);
CREATE TYPE weight AS (grams int);
CREATE FUNCTION combined(weight, weight) RETURNS weight STRICT LANGUAGE sql AS 'SELECT $1.grams + $2.grams';
CREATE FUNCTION in_grams(weight) RETURNS int LANGUAGE sql AS 'SELECT $1.grams';
CREATE AGGREGATE total(weight) (SFUNC = combined, STYPE = weight, INITCOND = '(0)', FINALFUNC = in_grams);
CREATE OPERATOR + (LEFTARG = weight, RIGHTARG = weight, FUNCTION = combined);
CREATE CAST (weight AS int) WITH FUNCTION in_grams(weight);
CREATE TABLE packets (id int PRIMARY KEY, mass weight);
CREATE VIEW early WITH (security_invoker = true) AS SELECT * FROM packets WHERE id < 10 WITH LOCAL CHECK OPTION;
CREATE POLICY known ON packets USING (EXISTS (SELECT 1 FROM books WHERE author = packets.id));
ALTER TABLE packets ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
ALTER TABLE packets RENAME mass TO load;
ALTER TABLE packets RENAME TO parcels;
GRANT SELECT (id) ON parcels TO public;
ALTER DEFAULT PRIVILEGES IN SCHEMA audit GRANT SELECT ON TABLES TO public;
INSERT INTO early VALUES (1, '(5)');
