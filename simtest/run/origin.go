package run

import (
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"unicode"

	"simulacrum/internal/host/buildinfo"
	"simulacrum/simtest/spec"
)

// signatureWords is how many words of a failure's description distinguish it from others.
const signatureWords = 12

// particulars matches the parts of a description that vary between runs with one cause.
var particulars = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\([^()]*\)|\[[^\[\]]*\]`)

// Signature returns a text that failures with one cause mostly share. It has the first words of the
// summary, without numbers, names with digits, quotations and plural endings.
func Signature(exit int, check, summary string) string {
	summary, _, _ = strings.Cut(summary, "\n")
	var words []string
	for word := range strings.FieldsSeq(particulars.ReplaceAllString(summary, " ")) {
		word = strings.TrimSuffix(strings.TrimRight(word, ".,:;"), "s")
		if word != "" && !strings.ContainsFunc(word, unicode.IsDigit) {
			words = append(words, word)
		}
	}
	return Outcomes[exit] + ": " + check + ": " + strings.ToValidUTF8(strings.Join(words[:min(len(words), signatureWords)], " "), "?")
}

// Violated reports whether the run ended with a safety or a liveness violation.
func (r *Result) Violated() bool { return r.Exit == ExitSafety || r.Exit == ExitLiveness }

// FailsLike reports whether the run has a violation with a signature of the origin.
func (r *Result) FailsLike(o *spec.Origin) bool {
	return r.Violated() && slices.ContainsFunc(r.Verdicts, func(v Verdict) bool {
		return v.Verdict == WordViolation && slices.Contains(o.Signatures, Signature(v.Exit(), v.Check, v.Summary))
	})
}

// NewOrigin returns the origin of a judged result.
func NewOrigin(r *Result, build spec.Build) *spec.Origin {
	o := &spec.Origin{Build: build, Outcome: r.Outcome, Trace: r.Trace}
	for _, v := range r.Verdicts {
		if !r.Violated() || v.Exit() != r.Exit {
			continue
		}
		if o.Check == "" {
			reason, _, _ := strings.Cut(v.Summary, "\n")
			o.Check, o.Reason = v.Check, fmt.Sprintf("%.300s", strings.ToValidUTF8(reason, "?"))
		}
		o.Signatures = append(o.Signatures, Signature(r.Exit, v.Check, v.Summary))
	}
	return o
}

// CurrentBuild returns the build of this executable with the given guest modules. source is a folder
// of the guests' code, or "". A file that cannot be read gets an empty hash and toolchain.
func CurrentBuild(source string, guests ...string) spec.Build {
	commit := buildinfo.OwnCommit()
	if source != "" {
		commit = buildinfo.CommitOf(source)
	}
	b := spec.Build{Commit: commit.Hash, Modified: commit.Modified, Toolchain: runtime.Version()}
	b.Executable, _ = buildinfo.Executable()
	for _, module := range guests {
		hash, _ := buildinfo.HashFile(module)
		b.Guests = append(b.Guests, hash)
		b.GuestToolchains = append(b.GuestToolchains, buildinfo.GuestToolchain(module))
	}
	return b
}
