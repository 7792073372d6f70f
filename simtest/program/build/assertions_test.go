package build

import (
	"slices"
	"testing"

	"simulacrum/internal/soak"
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
