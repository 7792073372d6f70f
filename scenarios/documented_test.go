package scenarios

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"simulacrum/db/server"
)

// The examples of the manual are scenarios, and what it shows of parts of one can be added
// to its longer example.
func TestDocumentedScenarios(t *testing.T) {
	page, err := os.ReadFile("../docs/scenarios.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```toml\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	whole := ""
	for _, b := range blocks {
		text := b[1]
		switch {
		case strings.Contains("\n"+text, "\nname = "):
			whole = text
		case !strings.HasPrefix(text, "["): // keys of no table stand before all tables
			text += whole
		default:
			text = strings.Replace(whole, "[faults]\n", text+"\n[faults]\n", 1)
		}
		// Racks are shown as a comment, since they take several nodes in a zone.
		s, err := Parse(strings.NewReplacer("# racks = 2", "racks = 2", "nodes = 1 ", "nodes = 2 ").Replace(text))
		if err == nil {
			_, err = s.Resolve(1, server.Knobs(), server.Probes())
		}
		if err != nil {
			t.Errorf("%v in\n%s", err, text)
		}
	}
	if len(blocks) < 4 {
		t.Errorf("only %d examples", len(blocks))
	}
}
