-- The text of vectors and queries.
SELECT 'b:3,1A,1 a ''c d'':2b ''it''''s'' e\ f a:20000'::tsvector a, ''::tsvector b
  => a|b: 'a':16383 'b':1A,3 'c d':2B 'e f' 'it''s'|
SELECT 'a:0'::tsvector
  => error 42601
SELECT '''a'::tsvector
  => error 42601
SELECT 'a&(b|c)&!d:*ab <2> (e <-> f) | !(g & h)'::tsquery a, '(a <-> b) <-> c'::tsquery b
  => a|b: 'a' & ( 'b' | 'c' ) & !'d':*AB <2> ( 'e' <-> 'f' ) | !( 'g' & 'h' )|'a' <-> 'b' <-> 'c'
SELECT 'a b'::tsquery
  => error 42601
SELECT 'a &'::tsquery
  => error 42601
SELECT 'a <99999> b'::tsquery
  => error 22023
-- Tokens, stop words and stems.
SELECT to_tsvector('english', 'The quick brown foxes were jumping; generously, hopefully, relational skies cried and agreed') v
  => v: 'agre':13 'brown':3 'cri':11 'fox':4 'generous':7 'hope':8 'jump':6 'quick':2 'relat':9 'sky':10
SELECT to_tsvector('english', 'controlled hopping hoped dying conditional sizes adoption yearly happy cats'' Ärger x86') v
  => v: 'adopt':7 'cat':10 'condit':5 'control':1 'die':4 'happi':9 'hop':2 'hope':3 'size':6 'x86':12 'year':8 'ärger':11
SELECT to_tsvector('simple', 'The well-known ann@example.test, at http://example.test:80/a?b=1 <b>v1.2.3</b> -1.5e3 a/b.txt &amp; 42') v
  => v: '-1.5e3':11 '/a?b=1':9 '42':13 'a/b.txt':12 'ann@example.test':5 'at':6 'example.test:80':8 'example.test:80/a?b=1':7 'known':4 'the':1 'v1.2.3':10 'well':3 'well-known':2
SELECT to_tsvector('english', '{"a": "fat cats", "b": ["the rats", 1]}'::jsonb) v
  => v: 'cat':2 'fat':1 'rat':5
SELECT to_tsquery('english', 'Cats:*A & the <-> rats | !(of) & fat <-> the <-> dogs | well-known') q
  => q: 'cat':*A & 'rat' | 'fat' <2> 'dog' | 'well-known' <-> 'well' <-> 'known'
SELECT plainto_tsquery('english', 'the fat & rats') a, phraseto_tsquery('english', 'cats of the town') b, numnode(plainto_tsquery('english', 'the')) c
  => a|b|c: 'fat' & 'rat'|'cat' <3> 'town'|0
SELECT websearch_to_tsquery('english', '"sad cat" or fat rats -dogs or') a, websearch_to_tsquery('simple', 'or a:b (c) "d') b
  => a|b: 'sad' <-> 'cat' | 'fat' & 'rat' & !'dog'|'or' & 'a' & 'b' & 'c' & 'd'
SELECT to_tsvector('klingon', 'a')
  => error 42704
SELECT to_tsvector('german', 'a')
  != error 0A000
-- Matching.
SELECT q, 'a:1A b:2 c:3,5 dog:4'::tsvector @@ q::tsquery m FROM unnest('{a & b,a & !b,a:B,a:A,d:*,a <-> b,b <-> a,a <2> c,a <-> !b,!a <-> c,(a | x) <-> b <-> c,a <-> (b & c),!x <-> !y,(a <-> b | c) <-> c}'::text[]) q
  => q|m: a & b|t; a & !b|f; a:B|f; a:A|t; d:*|t; a <-> b|t; b <-> a|f; a <2> c|t; a <-> !b|f; !a <-> c|t; (a | x) <-> b <-> c|t; a <-> (b & c)|f; !x <-> !y|t; (a <-> b | c) <-> c|t
SELECT strip('a:1 b:2') @@ 'a <-> b' a, strip('a:1') @@ 'a:A' b, 'x'::tsvector @@ ''::tsquery c
  => a|b|c: f|t|f
SELECT setweight('a:1 b:2', 'A') || 'a:1 c' a, setweight('a:1 b:2', 'B', '{b}') b, length('a b'::tsvector) c, ts_delete('a b', 'a'::text) d, tsvector_to_array('b a') e, array_to_tsvector('{b,a,b}') f
  => a|b|c|d|e|f: 'a':1A,3 'b':2A 'c'|'a':1 'b':2B|2|'b'|{a,b}|'a' 'b'
SELECT 'a'::tsquery && 'b|c' a, 'a'::tsquery || 'b' b, !! 'a&b'::tsquery c, 'a'::tsquery <-> 'b' d, tsquery_phrase('a', 'b', 3) e
  => a|b|c|d|e: 'a' & ( 'b' | 'c' )|'a' | 'b'|!( 'a' & 'b' )|'a' <-> 'b'|'a' <3> 'b'
SELECT q, ts_rank(v, q::tsquery) a, ts_rank('{0.2,0.3,0.5,0.9}', v, q::tsquery, 1 | 2 | 8 | 16 | 32) b FROM CAST('a:1A,4 b:2,9B c:3 cd' AS tsvector) v, unnest('{a,a | b,a & b & c,a & x,c:*,a & cd}'::text[]) q
  => q|a|b: a|0.6231253|0.003678048; a | b|0.46354443|0.0031956416; a & b & c|0.8611694|0.0060276315; a & x|1e-20|6.392087e-23; c:*|0.12158542|0.0015519568; a & cd|4.440892e-16|4.257985e-18
-- Columns and indexes.
CREATE TABLE posts (id int PRIMARY KEY, body text, words tsvector GENERATED ALWAYS AS (to_tsvector('english', body)) STORED)
INSERT INTO posts (id, body) VALUES (1, 'Cats chase rats'), (2, 'A rat'), (3, NULL)
CREATE INDEX ON posts USING gin (words)
CREATE INDEX ON posts USING gin (to_tsvector('simple'::regconfig, body))
UPDATE posts SET body = 'One cat' WHERE id = 3
SELECT id, words FROM posts WHERE words @@ plainto_tsquery('english', 'cat') ORDER BY id
  => id|words: 1|'cat':1 'chase':2 'rat':3; 3|'cat':2 'one':1
SELECT count(DISTINCT words) FROM posts
  => count: 3
