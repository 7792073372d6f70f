package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Ignored counts the parts of a file that no verdict depends on, by their description.
type Ignored map[string]int

// List returns the descriptions with their counts, sorted: "field :uid (12)".
func (n Ignored) List() (all []string) {
	for _, what := range slices.Sorted(maps.Keys(n)) {
		all = append(all, fmt.Sprintf("%s (%d)", what, n[what]))
	}
	return all
}

// maxIgnoredKinds limits the descriptions of one file, whose field names are arbitrary.
const maxIgnoredKinds = 50

func (n Ignored) add(what string) {
	if n[what] == 0 && len(n) >= maxIgnoredKinds {
		what = "others"
	}
	n[what]++
}

// Skip is the name to which a Renaming maps the operations that are left out.
const Skip = "skip"

// Renaming maps the names of a file's operations to those that a model knows.
type Renaming map[string]string

// ParseRenaming parses pairs such as "publish=add,fetch=read,stats=skip".
func ParseRenaming(text string) (Renaming, error) {
	r := Renaming{}
	for pair := range strings.SplitSeq(text, ",") {
		from, to, _ := strings.Cut(pair, "=")
		from, to = strings.TrimPrefix(strings.TrimSpace(from), ":"), strings.TrimPrefix(strings.TrimSpace(to), ":")
		if from == "" || to == "" {
			return nil, fmt.Errorf("%q is not a pair of names; write FROM=TO, such as publish=add", pair)
		}
		if r[from] != "" {
			return nil, fmt.Errorf("%s is renamed twice", from)
		}
		r[from] = to
	}
	return r, nil
}

// renamer applies a Renaming, and notes which names have occurred. A nil *renamer changes nothing.
type renamer struct {
	to   Renaming
	used map[string]bool
}

// Rename makes Read rename the operations and the steps of transactions.
func (t *Text) Rename(r Renaming) {
	if len(r) > 0 {
		t.renamer = &renamer{r, map[string]bool{}}
	}
}

// name returns the new name for an old one.
func (r *renamer) name(old []byte) []byte {
	if r == nil || r.to[string(old)] == "" {
		return old
	}
	r.used[string(old)] = true
	return []byte(r.to[string(old)])
}

// event renames the operation of an event and the steps in its value. It must be called once.
func (r *renamer) event(v *event) {
	if r == nil {
		return
	}
	v.f = r.name(v.f)
	steps := v.value
	if k, inner, ok := steps.pair(); ok && k.kind() < listNode {
		steps = inner // of an independent key
	}
	for rest := steps.parts(); steps.kind() == listNode && len(rest) > 0; {
		var step form
		if step, rest = rest.cut(); step.kind() == listNode && step.len() > 0 && step[1:].name() != nil {
			if name := step[1:].name(); r.to[string(name)] != "" {
				step[1].text = r.name(name)
			}
		}
	}
}

// unused returns a warning for each name that no operation had.
func (r *renamer) unused() (warnings []string) {
	if r == nil {
		return nil
	}
	for _, from := range slices.Sorted(maps.Keys(r.to)) {
		if !r.used[from] {
			warnings = append(warnings, fmt.Sprintf("no operation is named %s, so none was renamed to %s", from, r.to[from]))
		}
	}
	return warnings
}
