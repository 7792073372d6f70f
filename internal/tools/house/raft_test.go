package house

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/source"
)

// A user's module may select a version of raft with which the database does not compile. The
// packages that docs/modules.md promises to such a module must not import raft, even indirectly.
func TestFrameworkDoesNotImportRaft(t *testing.T) {
	soak.Slow(t)
	const raft = "go.etcd.io/raft/v3"
	framework := []string{"sim", "nemesis", "checker", "simtest", "workloads"}
	withDatabase := []string{"simtest/dbtest", "simtest/live"}

	chains := map[string]string{} // from a package to raft, by import path
	for _, p := range load(t).Packages {
		for _, imported := range p.Imports {
			if source.In(imported, raft) {
				chains[p.Path] = p.Rel() + " -> " + imported
			} else if chains[imported] != "" { // imports come first, so their chains are known
				chains[p.Path] = p.Rel() + " -> " + chains[imported]
			}
		}
		contains := func(folder string) bool { return source.In(p.Rel(), folder) }
		hasRaft := chains[p.Path] != ""
		isPublic := !strings.Contains(p.Rel(), "/internal/")
		switch {
		case slices.Contains(withDatabase, p.Rel()) && !hasRaft:
			t.Errorf("%s does not import raft: remove the exception here and in docs/modules.md", p.Rel())
		case hasRaft && isPublic && slices.ContainsFunc(framework, contains) && !slices.ContainsFunc(withDatabase, contains):
			t.Errorf("%s: users of another version of raft could not compile this; pass in what it needs from the database", chains[p.Path])
		}
	}
}
