package serial

import "testing"

// syntaxErrorReference fails the statement GET with SQLSTATE 42601 and the given message.
type syntaxErrorReference struct {
	register
	message string
}

func (r *syntaxErrorReference) Exec(sql string) (Result, error) {
	if sql == "GET" {
		return Failure("42601", r.message), nil
	}
	return r.register.Exec(sql)
}

// The database may fold a call and so never parse a malformed tsquery that the reference rejects.
// An error in the syntax of the statement has the same SQLSTATE, but no plan avoids it.
func TestMalformedTsqueryNeedNotBeEvaluated(t *testing.T) {
	for _, test := range []struct {
		message  string
		mismatch bool
	}{
		{`syntax error in tsquery: "a b"`, false},
		{`syntax error at or near "b"`, true},
	} {
		query := with(get(10, "NULL"), func(x *Txn) { x.Steps[0].ExactErrors = false })
		open := func() (Session, error) { return &syntaxErrorReference{message: test.message}, nil }
		r, err := Replay(&Log{Txns: []*Txn{query}}, &Reference{Open: open})
		if err != nil {
			t.Fatal(err)
		}
		if (r.Mismatch != nil) != test.mismatch || (r.Inconclusive == 1) == test.mismatch {
			t.Errorf("only the reference fails, with %q: mismatch %t and %d inconclusive, want mismatch %t",
				test.message, r.Mismatch != nil, r.Inconclusive, test.mismatch)
		}
	}
}
