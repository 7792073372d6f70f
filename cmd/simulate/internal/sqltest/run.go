package sqltest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"simulacrum/db/sql/sqlstate"
)

// Outcome is what became of a record.
type Outcome uint8

// The outcomes.
const (
	Passed Outcome = iota
	Failed
	Unsupported // the server refused a feature by name, or the record needs something that this runner does not have
)

// Verdict is the outcome of one record.
type Verdict struct {
	File    string
	Line    int
	Outcome Outcome
	Why     string // of what did not pass
	SQL     string
}

// Totals count verdicts.
type Totals struct {
	Passed, Failed, Unsupported int
	Causes                      map[string]int // what is unsupported, by name
}

// Add counts a verdict.
func (t *Totals) Add(v Verdict) {
	switch v.Outcome {
	case Passed:
		t.Passed++
	case Failed:
		t.Failed++
	case Unsupported:
		t.Unsupported++
		if t.Causes == nil {
			t.Causes = map[string]int{}
		}
		t.Causes[v.Why]++
	}
}

// Merge adds the counts of another file.
func (t *Totals) Merge(other Totals) {
	t.Passed += other.Passed
	t.Failed += other.Failed
	t.Unsupported += other.Unsupported
	for _, cause := range slices.Sorted(maps.Keys(other.Causes)) {
		if t.Causes == nil {
			t.Causes = map[string]int{}
		}
		t.Causes[cause] += other.Causes[cause]
	}
}

// TopCauses lists what is unsupported, the most frequent first.
func (t *Totals) TopCauses() []string {
	causes := slices.Sorted(maps.Keys(t.Causes))
	slices.SortStableFunc(causes, func(a, b string) int { return cmp.Compare(t.Causes[b], t.Causes[a]) })
	for i, c := range causes {
		causes[i] = fmt.Sprintf("%6d  %s", t.Causes[c], c)
	}
	return causes
}

// String is the last line of a report.
func (t *Totals) String() string {
	return fmt.Sprintf("total: %d passed, %d failed, %d unsupported", t.Passed, t.Failed, t.Unsupported)
}

// Run runs the text of a file against a server and tells report what became of each record.
// It fails only if the server cannot be reached at all.
func Run(file, text string, server Server, report func(Verdict)) error {
	d, records := read(text)
	r := &runner{dialect: d, file: file, server: server, report: report, user: "root", clients: map[string]Client{}, labels: map[string]string{}, variables: map[string]string{}}
	if _, err := r.client(); err != nil {
		return err
	}
	for i := range records {
		r.record(&records[i])
	}
	return nil
}

// runner runs the records of one file.
type runner struct {
	dialect
	file      string
	server    Server
	report    func(Verdict)
	user      string
	node      int
	clients   map[string]Client
	labels    map[string]string
	variables map[string]string // by let, with the dollar
}

// client is the connection of the present user to the present node.
func (r *runner) client() (Client, error) {
	key := fmt.Sprintf("%s@%d", r.user, r.node)
	if c := r.clients[key]; c != nil {
		return c, nil
	}
	c, err := r.server.Connect(r.user, r.node)
	if err != nil {
		return nil, err
	}
	r.clients[key] = c
	return c, nil
}

func (r *runner) record(rec *record) {
	switch rec.verb {
	case "statement", "query", "let":
	case "user":
		if len(rec.args) > 0 {
			r.user = rec.args[0]
		}
		return
	case "nodeidx":
		r.node = rec.number(0)
		return
	case "hash-threshold", "subtest", "sleep", "set", "repeat", "traceon", "traceoff":
		return
	default:
		r.verdict(rec, Unsupported, "the directive "+rec.verb)
		return
	}
	for _, name := range slices.Sorted(maps.Keys(r.variables)) {
		rec.sql = strings.ReplaceAll(rec.sql, name, r.variables[name])
	}
	client, err := r.client()
	if err != nil {
		r.verdict(rec, Failed, "no connection: "+err.Error())
		return
	}
	got, err := r.exec(client, rec)
	r.judge(rec, got, err)
}

// exec runs the SQL of a record. A statement that must fail leaves nothing behind there, and the records after it rest on that. So it runs
// in a transaction of its own, which is rolled back if the statement succeeds here: one difference then counts once.
func (r *runner) exec(client Client, rec *record) (Result, error) {
	if !r.cockroach || len(rec.args) == 0 || rec.args[0] != "error" || client.InTransaction() || ownTransaction.MatchString(rec.sql) || several.MatchString(rec.sql) {
		return client.Exec(rec.sql)
	}
	if _, err := client.Exec("BEGIN"); err != nil {
		return Result{}, err
	}
	got, err := client.Exec(rec.sql)
	if _, end := client.Exec("ROLLBACK"); err == nil {
		err = end
	}
	if m := prepares.FindStringSubmatch(rec.sql); m != nil && err == nil {
		_, err = client.Exec("DEALLOCATE " + m[1]) // prepared statements outlive a rollback
	}
	return got, err
}

var (
	// ownTransaction matches statements that begin or end a transaction, or must not run within one.
	ownTransaction = regexp.MustCompile(`(?i)\b(BEGIN|START|COMMIT|END|ROLLBACK|ABORT|SAVEPOINT|RELEASE|TRANSACTION|AS OF|DISCARD|force_retry|force_error)\b`)
	// several matches a text of several statements: those before the one that fails do leave something behind.
	several  = regexp.MustCompile(`;\s*\w`)
	prepares = regexp.MustCompile(`(?i)^\s*PREPARE\s+("[^"]+"|\w+)`)
)

func (r *runner) judge(rec *record, got Result, err error) {
	wantError := len(rec.args) > 0 && rec.args[0] == "error"
	switch {
	case wantError:
		r.judgeError(rec, err)
	case unsupported(err):
		r.verdict(rec, Unsupported, cause(err))
	case err != nil:
		r.verdict(rec, Failed, describe(err))
	case rec.verb == "let":
		r.let(rec, got)
	case rec.verb == "statement":
		if len(rec.args) > 1 && rec.args[0] == "count" && fmt.Sprint(got.Changed) != rec.args[1] {
			r.verdict(rec, Failed, fmt.Sprintf("%d rows changed, want %s", got.Changed, rec.args[1]))
			return
		}
		r.verdict(rec, Passed, "")
	case len(rec.args) == 0:
		r.verdict(rec, Failed, "the record has no types of columns")
	default:
		why := ""
		if r.cockroach {
			why = cockroachResult(rec, got)
		} else {
			why = sqliteResult(rec, got, r.labels)
		}
		if why == "" {
			r.verdict(rec, Passed, "")
			return
		}
		r.verdict(rec, Failed, why)
	}
}

// let keeps the only value of a result under a name.
func (r *runner) let(rec *record, got Result) {
	if len(got.Rows) != 1 || len(got.Rows[0]) != 1 || got.Rows[0][0] == nil {
		r.verdict(rec, Failed, "let needs one row with one value")
		return
	}
	r.variables[rec.args[0]] = *got.Rows[0][0]
	r.verdict(rec, Passed, "")
}

// judgeError compares an error with the code or the pattern that the record wants.
func (r *runner) judgeError(rec *record, err error) {
	want := ""
	if len(rec.args) > 1 {
		want = rec.args[1]
	}
	if err == nil && wantsRefusal.MatchString(want) {
		r.verdict(rec, Unsupported, "the record wants a feature to be missing")
		return
	}
	if err == nil {
		r.verdict(rec, Failed, "it succeeds, and must fail: "+want)
		return
	}
	if rest, ok := strings.CutPrefix(want, "pgcode "); ok {
		code, _, _ := strings.Cut(rest, " ")
		if string(sqlstate.CodeOf(err)) != code {
			r.verdict(rec, verdictOf(err), fmt.Sprintf("%s, want the code %s", describe(err), code))
			return
		}
		want = "" // the code is the contract, the words after it are CockroachDB's
	}
	if want == "" || sameError(want, err) || unsupported(err) && wantsRefusal.MatchString(want) { // both refuse it as missing
		r.verdict(rec, Passed, "")
		return
	}
	if unsupported(err) {
		r.verdict(rec, Unsupported, cause(err))
		return
	}
	r.verdict(rec, Failed, fmt.Sprintf("%s, want an error like %s", describe(err), want))
}

// wantsRefusal matches the expected error of a record that wants a feature refused because CockroachDB lacked it. The record passes if
// this database refuses the feature too, and counts as unsupported if the statement succeeds.
var wantsRefusal = regexp.MustCompile(`unimplemented|not (yet )?(supported|implemented|allowed in)|are unsupported|not indexable(?: due|$)|arrays of \w+ not allowed|arrays cannot have arrays|0A000`)

func verdictOf(err error) Outcome {
	if unsupported(err) {
		return Unsupported
	}
	return Failed
}

// sameError reports whether an error is what a pattern describes: by its words, or by its code where CockroachDB
// has other words than PostgreSQL for the same failure.
func sameError(pattern string, err error) bool {
	re, bad := regexp.Compile(pattern)
	if bad != nil {
		re = regexp.MustCompile(regexp.QuoteMeta(pattern))
	}
	if re.MatchString(whole(err)) {
		return true
	}
	code := sqlstate.CodeOf(err)
	for _, w := range wordings {
		if w.words.MatchString(pattern) && slices.Contains(w.codes, code) {
			return true
		}
	}
	return false
}

// whole is an error as CockroachDB's test program matches it: with its detail and hint.
func whole(err error) string {
	text := "pq: " + err.Error()
	if e, ok := errors.AsType[*sqlstate.Error](err); ok {
		if e.Detail != "" {
			text += "\nDETAIL: " + e.Detail
		}
		if e.Hint != "" {
			text += "\nHINT: " + e.Hint
		}
	}
	return text
}

func describe(err error) string {
	if e, ok := errors.AsType[*sqlstate.Error](err); ok {
		return fmt.Sprintf("ERROR: %s (%s)", e.Message, e.Code)
	}
	return err.Error()
}

// quotedPart is what differs between messages about the same feature.
var quotedPart = regexp.MustCompile(`"[^"]*"|'[^']*'|\d+`)

// cause names an unsupported feature, without the names that the statement used.
func cause(err error) string { return quotedPart.ReplaceAllString(err.Error(), "...") }

func (r *runner) verdict(rec *record, o Outcome, why string) {
	r.report(Verdict{File: r.file, Line: rec.line, Outcome: o, Why: why, SQL: rec.sql})
}
