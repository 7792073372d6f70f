package filecache

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestEviction(t *testing.T) {
	d := Dir(filepath.Join(t.TempDir(), "cache"))
	put := func(name string, age time.Duration) {
		d.Put(name, []byte("data"))
		if err := os.Chtimes(filepath.Join(string(d), name), time.Time{}, time.Now().Add(-age)); err != nil {
			t.Fatal(err)
		}
	}
	put("expired", 2*maxAge)
	put("used", 2*time.Hour)
	put("unused", time.Hour)
	if d.Get("expired") != nil {
		t.Error("an expired entry was kept")
	}
	d.Get("used")
	d.trim(5)
	if string(d.Get("used")) != "data" || d.Get("unused") != nil {
		t.Error("the least recently used entry was not the one to be removed")
	}
}
