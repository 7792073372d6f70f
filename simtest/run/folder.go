package run

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// PinnedFile is what each run calls the scenario that it writes, whatever its name.
const PinnedFile = "scenario.toml"

// Folder is the folder of a run's files below q.Out, by the scenario's name and the seed. Whatever
// makes it another run than those say has a place of its own: the scenario or the plan that was
// replayed may lie in the first.
func Folder(r Runner, q Request) string {
	name, _ := r.Recorded(q.Scenario)
	plain := filepath.Join(q.Out, fmt.Sprintf("%s-%d", name, q.Seed))
	borrowed := Stem(q.Scenario) != name || filepath.Base(q.Scenario) == PinnedFile
	if other := variant(q, borrowed); other != "" {
		return plain + "-" + other
	}
	return plain
}

// Stem is a scenario's name without the place and the kind of its file.
func Stem(scenario string) string {
	return strings.TrimSuffix(filepath.Base(scenario), filepath.Ext(scenario))
}

// variant is a short hash of what makes a run another than that of its scenario's name and seed,
// empty if nothing does. borrowed says that the name alone tells another scenario.
func variant(q Request, borrowed bool) string {
	if q.Lineage != nil {
		sum := sha256.Sum256(q.Lineage.key())
		return hex.EncodeToString(sum[:3])
	}
	plain := Request{Scenario: q.Scenario, Seed: q.Seed}
	q = Request{Scenario: q.Scenario, Seed: q.Seed, Duration: q.Duration, Until: q.Until, Plan: q.Plan, Fork: q.Fork, AsWritten: !q.Varies(), Real: q.Real, From: q.From}
	line := q.Command("")
	if line == plain.Command("") && !borrowed {
		return ""
	}
	h := sha256.New()
	fmt.Fprintln(h, line)
	for _, file := range []string{q.Plan, q.Scenario} {
		if text, err := os.ReadFile(file); err == nil {
			h.Write(text)
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:3])
}

// SameFolder finds two files with one folder: their reports would overwrite each other.
func SameFolder(files []string, folder func(string) string) (first, second string) {
	fileIn := map[string]string{}
	for _, f := range files {
		name := folder(f) // may parse the file
		if earlier, taken := fileIn[name]; taken {
			return earlier, f
		}
		fileIn[name] = f
	}
	return "", ""
}

// Stored returns the scenario file and the seed of a stored run. source is the run's folder or that
// file. The error is a *UsageError.
func Stored(r Runner, source string) (file string, seed uint64, err error) {
	if info, err := os.Stat(source); err == nil && info.IsDir() {
		source = filepath.Join(source, PinnedFile)
	}
	if _, err := os.Stat(source); err != nil {
		return "", 0, &UsageError{What: err.Error(), Remedy: "name the folder of a run, such as simulate-out/default-1"}
	}
	if _, seed = r.Recorded(source); seed != 0 {
		return source, seed, nil
	}
	if err := r.Check(Request{Scenario: source, Seed: 1}); err != nil {
		return "", 0, err
	}
	return "", 0, &UsageError{File: source, What: "the scenario records no seed", Remedy: "run it first, and name the folder of that run"}
}
