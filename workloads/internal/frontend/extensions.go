package frontend

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// extensions checks citext against a model, and the functions of pgcrypto and uuid-ossp by round trips.
func (t *trial) extensions() {
	c := t.root
	c.exec("SET dialect = " + t.oneOf("postgresql", "cockroachdb"))
	c.expect("42704", "SELECT 'a'::citext")
	c.expect("0A000", "CREATE EXTENSION "+t.oneOf("postgis", "vector", "cube"))
	c.exec(`CREATE EXTENSION IF NOT EXISTS plpgsql; CREATE EXTENSION citext; CREATE EXTENSION pgcrypto; CREATE EXTENSION "uuid-ossp" SCHEMA public`)
	c.expect("42710", "CREATE EXTENSION pgcrypto")
	c.rows("SELECT extname FROM pg_extension WHERE extname <> 'plpgsql' ORDER BY 1", "citext", "pgcrypto", "uuid-ossp")
	c.rows("SELECT typname FROM pg_type WHERE typname LIKE '%citext' ORDER BY 1", "_citext", "citext")
	t.checkCIText()
	t.repeat(3, t.checkPasswords)
	t.repeat(3, t.checkCiphers)
	t.repeat(4, t.checkPGP)
	c.rows(`SELECT substr(uuid_generate_v1()::TEXT, 15, 1), substr(uuid_generate_v3(uuid_ns_url(), 'a')::TEXT, 15, 1),
		substr(uuid_generate_v4()::TEXT, 15, 1), uuid_generate_v5(uuid_ns_dns(), 'python.org')`, "1 3 4 886313e1-3b8a-5372-9b90-0c9aee199e5d")
	c.expect("2BP01", "DROP EXTENSION citext")
	c.exec("DROP TABLE names; DROP EXTENSION citext, pgcrypto")
	c.rows("SELECT name FROM pg_available_extensions WHERE installed_version IS NOT NULL ORDER BY 1", "plpgsql", "uuid-ossp")
}

// mixedCase returns a short word with letters of both cases.
func (t *trial) mixedCase() (word string) {
	for range 1 + t.IntN(2) {
		word += t.oneOf("a", "A", "b", "B", "ü", "Ü")
	}
	return word
}

// checkCIText compares a unique column with a list of words that differ in more than case.
func (t *trial) checkCIText() {
	c := t.root
	c.exec("CREATE TABLE names (id SERIAL PRIMARY KEY, name citext UNIQUE, aliases citext[])")
	var names []string
	t.repeat(10, func() {
		word := t.mixedCase()
		i := slices.IndexFunc(names, func(s string) bool { return strings.EqualFold(s, word) })
		c.rows(fmt.Sprintf("INSERT INTO names (name, aliases) VALUES ('%s', '{%[1]s}') ON CONFLICT (name) DO UPDATE SET name = excluded.name RETURNING (xmax = 0)::TEXT, name", word),
			fmt.Sprint(i < 0, " ", word))
		if i < 0 {
			names = append(names, word)
		} else {
			names[i] = word
		}
		c.rows(fmt.Sprintf(t.oneOf("SELECT name FROM names WHERE name = '%s'", "SELECT name FROM names WHERE name LIKE '%s'", "SELECT name FROM names WHERE name ~ '^%s$'",
			"SELECT name FROM names WHERE name LIKE '%s' ESCAPE '#'", "SELECT name FROM names WHERE aliases @> '{%s}'"), strings.ToUpper(word)), word)
	})
	if t.over() {
		return
	}
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
	c.rows("SELECT name FROM names ORDER BY name", names...)
	c.rows("SELECT min(name), max(name), count(DISTINCT upper(name)::citext) FROM names", fmt.Sprint(names[0], " ", names[len(names)-1], " ", len(names)))
	x, lower := t.oneOf("'-X-'::citext", "'-x-'::citext"), t.oneOf("'x'", "'X'::citext")
	c.rows(fmt.Sprintf(`SELECT strpos(%s, %s), replace(%[1]s, %[2]s, 'y'), split_part(%[1]s, %[2]s, 2), translate(%[1]s, 'x', 'z'), regexp_replace(%[1]s, %[2]s, 'w'),
		regexp_split_to_array(%[1]s, %[2]s, 'i'), (SELECT count(*) FROM regexp_matches(%[1]s, %[2]s)), (SELECT count(*) FROM regexp_split_to_table(%[1]s, %[2]s))`, x, lower),
		"2 -y- - -z- -w- {-,-} 1 2")
}

func (t *trial) checkPasswords() {
	c, password := t.root, t.awkwardText()
	hash := c.exec(fmt.Sprintf("SELECT crypt(%s, gen_salt(%s))", quote(password), t.oneOf("'md5'", "'bf', 4"))).Value()
	c.rows(fmt.Sprintf("SELECT crypt(%s, '%s'), (crypt(%s, '%[2]s') = '%[2]s')::TEXT", quote(password), hash, quote(password+"x")), hash+" false")
	mac := hmac.New(sha256.New, []byte(hash))
	mac.Write([]byte(password))
	c.rows(fmt.Sprintf("SELECT encode(digest(%s, 'sha256'), 'hex'), encode(hmac(%[1]s, '%s', 'sha256'), 'hex')", quote(password), hash),
		fmt.Sprintf("%x %x", sha256.Sum256([]byte(password)), mac.Sum(nil)))
	c.expect("0A000", t.oneOf("SELECT gen_salt('des')", "SELECT crypt('a', 'xy')", "SELECT encrypt('a', 'k', 'bf')"))
	c.expect("22023", t.oneOf("SELECT gen_salt('bf', 2)", "SELECT gen_salt('x')", "SELECT crypt('a', '$2a$04$')", "SELECT encrypt('a', 'k', 'aes-x')"))
}

func (t *trial) checkCiphers() {
	c := t.root
	data := c.exec(fmt.Sprintf("SELECT gen_random_bytes(%d)", 1+t.IntN(40))).Value()
	suffix, key := t.oneOf("", "_iv"), fmt.Sprintf("'%s', ", strings.Repeat("k", t.IntN(40)))
	if suffix != "" {
		key += "'iv', "
	}
	key += t.oneOf("'aes'", "'aes-ecb'", "'aes-cbc/pad:pkcs'")
	c.rows(fmt.Sprintf("SELECT decrypt%s(encrypt%[1]s('%s', %s), %[3]s)", suffix, data, key), data)
	c.expect("39000", fmt.Sprintf("SELECT decrypt%s('short', %s)", suffix, key))
}

func (t *trial) checkPGP() {
	c, message := t.root, strings.Repeat(t.awkwardText(), 1+t.IntN(100))
	var list []string
	for _, choices := range [][]string{{"cipher-algo=aes192", "cipher-algo = aes256"}, {"compress-algo=1", "compress-algo=2"}, {"compress-level=1"}, {"sess-key=1"},
		{"s2k-mode=0", "s2k-mode=1", "s2k-count=2000"}, {"s2k-digest-algo=md5"}, {"s2k-cipher-algo=aes"}, {"convert-crlf=1"}, {"unicode-mode=1"}} {
		if t.chance(40) {
			list = append(list, t.oneOf(choices...))
		}
	}
	options := quote(strings.Join(list, ", "))
	encrypted := fmt.Sprintf("dearmor('%s')", c.exec(fmt.Sprintf("SELECT armor(pgp_sym_encrypt(%s, 'key', %s))", quote(message), options)).Value())
	c.rows(fmt.Sprintf("SELECT pgp_sym_decrypt(%s, 'key', %s)", encrypted, options), message)
	c.rows(fmt.Sprintf(`SELECT pgp_sym_decrypt_bytea(pgp_sym_encrypt_bytea('\x00ff', 'key', %s), 'key')`, options), `\x00ff`)
	c.expect("39000", t.oneOf("SELECT pgp_sym_decrypt("+encrypted+", 'wrong')", "SELECT pgp_sym_decrypt(substr("+encrypted+", 1, 40), 'key')",
		"SELECT pgp_sym_decrypt(pgp_sym_encrypt_bytea('a', 'key'), 'key')", "SELECT pgp_sym_encrypt('a', 'key', 'x=1')", "SELECT dearmor('x')"))
}
