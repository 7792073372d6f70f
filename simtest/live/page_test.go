package live

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/jackc/pgx/v5"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/tools/browser"
)

func TestPageInBrowser(t *testing.T) {
	soak.Slow(t)
	ctx := browser.Start(t)
	s := ForTest(t, Config{Pace: Fast})
	url, err := s.Serve(0)
	if err != nil {
		t.Fatal(err)
	}
	c, err := pgx.Connect(ctx, s.URL(""))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(ctx)
	const markup = `<img src=x>`
	for _, sql := range []string{"CREATE TABLE t (a TEXT PRIMARY KEY)", "INSERT INTO t VALUES ('" + markup + "')", "SELECT crdb_internal.force_retry('300ms')"} {
		if _, err := c.Exec(ctx, sql); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.Exec(ctx, "INSERT INTO t VALUES ($1)", markup); err == nil {
		t.Fatal("a duplicate key was accepted")
	}
	checkConsole := browser.WatchConsole(ctx, t)
	if err := chromedp.Do(ctx, chromedp.Navigate(url)); err != nil {
		t.Fatal(err)
	}
	browser.WaitFor(ctx, t, `document.querySelector("#ranges tbody").innerText.includes("●")`)
	browser.WaitFor(ctx, t, `throughput.data[1].some((n) => n > 0) && throughput.data[2].some((n) => n > 0) && latency.data[1].some((ms) => ms > 0)`)
	for want, id := range map[string]string{markup: "statements", "23505": "troubled", " retries": "troubled"} {
		if text := browser.Eval[string](ctx, t, `document.getElementById("`+id+`").innerText`); !strings.Contains(text, want) {
			t.Errorf("#%s lacks %q:\n%s", id, want, text)
		}
	}
	if !browser.Eval[bool](ctx, t, `document.images.length == 0 && document.documentElement.scrollWidth <= innerWidth`) {
		t.Error("the page has interpreted a statement as markup, or is too wide")
	}

	// Click the buttons of the last region and of its last node.
	browser.Eval[bool](ctx, t, `document.querySelectorAll(".region:last-child > .row button, #node-n9 button").forEach((b) => b.click()), true`)
	browser.WaitFor(ctx, t, `document.querySelectorAll("#faults li").length == 6 || document.getElementById("wrong").innerText != ""`)
	if refusal := browser.Eval[string](ctx, t, `document.getElementById("wrong").innerText`); refusal != "" {
		t.Fatalf("a button's fault was refused: %s", refusal)
	}
	browser.WaitFor(ctx, t, `["clock", "network", "process"].every((family) => document.querySelector("#families .fam-" + family))`)
	browser.WaitFor(ctx, t, `document.querySelector("#node-n9.down") != null && document.querySelector("#ranges .cell.down") != null`)
	checkConsole()
}
