package build

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

// The compiled file lists the Always, Sometimes and Reachable assertions of the program's own module.
func TestAssertionsAreListed(t *testing.T) {
	soak.Slow(t)
	const sdk = "github.com/antithesishq/antithesis-sdk-go"
	publish(t, map[string]files{sdk: {
		"go.mod": goMod(sdk, ""),
		"assert/assert.go": `package assert
func Always(bool, string, map[string]int) {}
func AlwaysOrUnreachable(bool, string, map[string]int) {}
func Reachable(string, map[string]int) {}
func SometimesLessThan(a, b int, message string, details map[string]int) {}`,
	}})
	dir := files{
		"go.mod":     goMod("example.test/app", "require "+sdk+" v1.0.0\n"),
		"log/log.go": "package log\nimport sdk `" + assertPackage + "`\nfunc Trim() { sdk.Reachable(`trimmed`, nil) }",
		"main.go": "package main\nimport (_ `example.test/app/log`; `" + assertPackage + "`)\n" +
			`const sorted = "sorted"; func main() { assert.Always(true, sorted, nil); assert.AlwaysOrUnreachable(true, "rare", nil); assert.SometimesLessThan(1, 2, "a \"gap\"", nil) }`,
	}.write(t, t.TempDir())
	_, module := simulateBuild(t, dir, run.ExitOK, ".")
	if got, want := Assertions([]byte(module)), []Assertion{{"trimmed", false}, {"sorted", true}, {`a "gap"`, false}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := Assertions([]byte(module[:len(module)-1])); got != nil {
		t.Errorf("a truncated module has %v", got)
	}
}

func TestAssertionMessages(t *testing.T) {
	goals, caveats := classifyAssertions(assertionCallsIn([]*goFile{
		{name: "a.go", text: []byte(`package p; const prefix, shadowed = "log ", "wrong"`)},
		{name: "b.go", text: []byte(`package p; import "` + assertPackage + `"
func f(shadowed string) {
	const local = "sorted"
	assert.Always(true, prefix+local, nil)
	assert.Always(true, shadowed, nil)
	assert.Sometimes(true, "log sorted", nil)
	assert.Unreachable(shadowed, nil)
	assert.Unreachable("bug", nil)
	assert.Unreachable("bug", nil)
}`)},
	}))
	if want := []Assertion{{"log sorted", true}, {"log sorted", false}}; !slices.Equal(goals, want) {
		t.Errorf("got %v, want %v", goals, want)
	}
	if want := []string{"whether the Always at b.go:5", "Always at b.go:4 and the Sometimes at b.go:6"}; !slices.EqualFunc(caveats, want, strings.Contains) {
		t.Errorf("got %q, want %q", caveats, want)
	}
}

func TestMessagesThroughHelpers(t *testing.T) {
	goals, caveats := classifyAssertions(assertionCallsIn([]*goFile{{name: "a.go", text: []byte(`package p; import "` + assertPackage + `"
func must(ok bool, m string) { assert.Always(ok, m, nil) }
func prefixed(m string) { m = "log " + m; assert.Reachable(m, nil) }
func Exported(m string) { assert.Reachable(m, nil) }
func f() {
	check := func(m string) { must(true, m) }
	check("a"); must(true, "b"); prefixed("c"); Exported("d")
}`)}}))
	if want := []Assertion{{"a", true}, {"b", true}, {"d", false}}; !slices.Equal(goals, want) {
		t.Errorf("got %v, want %v", goals, want)
	}
	if want := []string{"a.go:3", "a.go:4"}; !slices.EqualFunc(caveats, want, strings.Contains) {
		t.Errorf("got %q, want %q", caveats, want)
	}
}
