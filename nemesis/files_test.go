package nemesis

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestReadText(t *testing.T) {
	file := filepath.Join(t.TempDir(), "plan")
	for raw, want := range map[string]string{
		"\ufeffa\r\nb": "a\nb", "\xff\xfea\x00": "a",
		"a\n\xe9": file + ": line 2: the text is neither UTF-8 nor UTF-16 with a byte-order mark: save the file as UTF-8",
	} {
		if err := os.WriteFile(file, []byte(raw), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadText(file); got+errorText(err) != want {
			t.Errorf("%q: got %q and %v, want %q", raw, got, err, want)
		}
	}
	if err := os.Truncate(file, maxText+1); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadText(file); !containsOrEmpty(errorText(err), "larger than the limit") {
		t.Errorf("a file beyond the limit: %v", err)
	}
}

// A file is replaced by the one of the same name, or else by the last that differs only in digits.
func TestDamageApply(t *testing.T) {
	store := Files{"1.log": []byte("ab"), "5.log": []byte("cd"), "LOCK": []byte("ef")}
	source := Files{"1.log": []byte("x"), "2.log": []byte("y"), "MANIFEST": []byte("z")}
	for _, c := range []struct {
		damage Damage
		paths  []string
		want   string
	}{
		{FileRemoved, []string{"LOCK"}, "map[1.log:ab 5.log:cd]"},
		{FileEmptied, []string{"LOCK"}, "map[1.log:ab 5.log:cd LOCK:]"},
		{FileTruncated, nil, "map[1.log:a 5.log:c LOCK:e]"},
		{FileOlder, nil, "map[1.log:x 2.log:y MANIFEST:z]"},
		{FileForeign, store.Paths(), "map[1.log:x 5.log:y LOCK:ef]"},
	} {
		if got := fmt.Sprintf("%s", c.damage.Apply(store, source, c.paths...)); got != c.want {
			t.Errorf("%s %v: got %s, want %s", c.damage, c.paths, got, c.want)
		}
	}
}

func TestThinKeepsWhatFailureNeeds(t *testing.T) {
	var kept []int
	Thin([]int{1, 2, 3, 4, 5, 6, 7}, func(rest []int) bool {
		fails := slices.Contains(rest, 2) && slices.Contains(rest, 7)
		if fails {
			kept = rest
		}
		return fails
	})
	if !slices.Equal(kept, []int{2, 7}) {
		t.Errorf("kept %v", kept)
	}
}
