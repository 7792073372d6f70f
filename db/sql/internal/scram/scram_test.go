package scram

import (
	"strings"
	"testing"

	"simulacrum/db/internal/fuzztest"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

// The test vector of RFC 7677, section 3.
const (
	serverNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
	clientFirst = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO"
	clientFinal = "c=biws,r=rOprNGfwEbeRWgbNEkqO" + serverNonce + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="
	serverFinal = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="
)

// FuzzExchange checks that the RFC's exchange succeeds, and that no change of it does.
func FuzzExchange(f *testing.F) {
	v, err := derive("pencil", decode("W22ZaJ0SNY7soEsUEjb6gQ=="), 4096)
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte(clientFirst + " " + clientFinal))
	f.Add([]byte("y" + clientFirst[1:] + " " + clientFinal))
	f.Add([]byte(clientFirst + " " + strings.Replace(clientFinal, "dHzb", "dHzc", 1)))
	f.Add([]byte(v.String()))
	f.Fuzz(fuzztest.Target(func(t *testing.T, b []byte) {
		ParseVerifier(string(b))
		saslPrep(string(b))
		first, final, _ := strings.Cut(string(b), " ")
		x := &Exchange{verifier: v, serverNonce: serverNonce}
		_, _ = x.Challenge(first) // Verify must fail if this does
		got, err := x.Verify(final)
		if valid := first == clientFirst && final == clientFinal; valid != (err == nil) || valid && got != serverFinal {
			t.Fatalf("%q, then %q: got %q, %v", first, final, got, err)
		}
	}))
}

func TestVerifiersMatchPostgres(t *testing.T) {
	soak.Slow(t)
	c, err := postgres.Start(t).Connect("postgres", "root")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	// The ligature \ufb01 shows whether a password was normalized.
	for _, password := range []string{
		"plain", "tab\t", "\ufb01", "e\u0301", "a\u00a0b", "a\u200bb", "a\u00adb", "a\u1806b", "\u00ad", "\ufb01\t", "\ufb01\ue000", "\ufb01\U0001f600",
		"\ufb01\u0340", "\u1d2c", "\u0627\u00a0\u0628", "\u0627\u00a01", "\u0627\ufb01\u0628", "\ufb01\u2135", "SCRAM-SHA-256$1:x$y:z",
	} {
		r, err := c.Exec("ALTER ROLE root PASSWORD '" + password + "'; SELECT rolpassword FROM pg_authid WHERE rolname = 'root'")
		if err != nil {
			t.Fatal(err)
		}
		want := r.Text()[0][0]
		v, _ := ParseVerifier(want)
		if got, err := derive(password, v.salt, defaultIterations); err != nil || got.String() != want || len(v.salt) != saltBytes {
			t.Errorf("%+q: got %v, %v, want %s", password, got, err, want)
		}
	}
}
