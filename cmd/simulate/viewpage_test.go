package main

import (
	"context"
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"simulacrum/internal/tools/browser"
)

// testViewInBrowser opens a run at its violation, drags back to it, follows its causes, and forks it without the fault.
func testViewInBrowser(t *testing.T) {
	for _, c := range []struct{ folder, command, tab, state, remover string }{
		{"jobs-1", jobsCommand(t), "Raft", "leader term", `$("plan").lastChild.querySelector("button")`},
		{"store-1", "simulate -scenario examples/store/store.toml", "Goroutines", "main.main", `[...$("kinds").children].find((b) => b.innerText.endsWith("power-loss"))`},
	} {
		t.Run(c.folder, func(t *testing.T) {
			dir := newcomerFolder(t)
			resultIn(t, dir, c.command)
			v := startViewer(t, dir, "simulate view simulate-out/"+c.folder)
			p := viewPage{browser.Start(t), t}
			checkConsole := browser.WatchConsole(p.ctx, t)
			p.do(chromedp.Navigate(v.url))
			p.await(`$("verdict").innerText.includes("safety violation")`)
			p.await(`moment?.event == run.violations[0].event && $("chain").children.length > 0`)

			p.click(`$("play")`)
			p.await(fmt.Sprintf(`moment.event > %d`, browser.Eval[int](p.ctx, t, `moment.event`)))
			// The drag alone can reach the violation. Only a new list shows that the page has handled the drop.
			p.run(`window.oldCause = $("chain").firstChild`)
			p.dragTo(`run.violations[0].at`)
			p.await(`!oldCause.isConnected && ` + atRest)
			p.await(`moment.event == run.violations[0].event && $("chain").querySelectorAll(".item").length > 2`)
			p.click(`$("chain").children[2]`)
			p.await(`$("event").innerText == "event " + $("chain").children[2].dataset.event && ` + atRest)
			p.checkLateCausesKeepPlayhead()
			p.click(fmt.Sprintf(`document.getElementsByName(%q)[0]`, c.tab))
			p.await(fmt.Sprintf(`$("table").innerText.includes(%q)`, c.state))
			if browser.Eval[bool](p.ctx, t, `run.database`) {
				p.click(`document.getElementsByName("SQL")[0]`)
				p.click(`Object.assign($("sql-input"), { value: "SELECT note FROM jobs" }).nextSibling`)
				p.await(`$("sql-output").innerText.includes("<img src=x>")`)
			}
			p.await(`document.images.length == 0 && document.documentElement.scrollWidth <= innerWidth`)

			p.click(`$("fork-here")`)
			p.click(c.remover)
			p.await(`document.querySelector(".future.fails + .future.passes") != null`)
			shown := browser.Eval[[]string](p.ctx, t, `[...document.querySelectorAll(".future.passes :is(.trace, code)")].map((e) => e.textContent)`)
			if r := resultIn(t, dir, shown[1]); "trace "+r.Trace != shown[0] || r.Outcome != "ok" {
				t.Errorf("the page shows %q, but the command ends %s with trace %s", shown, r.Outcome, r.Trace)
			}
			p.do(chromedp.Navigate(browser.Eval[string](p.ctx, t, `document.querySelector(".future.passes a").href`)))
			p.await(`$("verdict").innerText == "✓ ok" && exact != null`)
			checkConsole()
		})
	}
}

// atRest is true once the page shows the exact state of a moment, and loads no other.
const atRest = `!playing && !loading && exact?.key == stateKey()`

// checkLateCausesKeepPlayhead delays a chain of causes until the user has moved on. It starts and
// ends at the third event of the violation's chain.
func (p viewPage) checkLateCausesKeepPlayhead() {
	p.t.Helper()
	const chosen = `$("chain").children[2]`
	// Without a speed, playback cannot reach the end of the run and stop there.
	p.run(`$("speed").selectedIndex = -1`)
	for _, c := range []struct{ move, kept string }{
		{`$("play")`, `playing`},
		{chosen, `moment.event == ` + chosen + `.dataset.event`},
	} {
		p.run(`const plain = fetch, released = new Promise((resolve) => { window.release = resolve; });
			window.fetch = (...request) => released.then(() => plain(...request));
			window.shown = false;
			showViolation(run.violations[0]).then(() => { shown = true; });
			window.fetch = plain`)
		p.click(c.move)
		p.run(`release()`)
		p.await(`shown && (playing || ` + atRest + `)`)
		if !browser.Eval[bool](p.ctx, p.t, c.kept) {
			p.t.Fatalf("after a click on %s, a late chain of causes moved the playhead", c.move)
		}
	}
}

// viewPage operates the viewer with the mouse. Its methods take JavaScript expressions.
type viewPage struct {
	ctx context.Context
	t   *testing.T
}

func (p viewPage) do(steps ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	if err := chromedp.Do(p.ctx, steps...); err != nil {
		p.t.Fatal(err)
	}
}

func (p viewPage) run(statements string) {
	p.t.Helper()
	browser.Eval[bool](p.ctx, p.t, `{ `+statements+`; true }`)
}

func (p viewPage) await(condition string) {
	p.t.Helper()
	browser.WaitFor(p.ctx, p.t, `$("error").textContent != "" || `+condition)
	if text := browser.Eval[string](p.ctx, p.t, `$("error").textContent`); text != "" {
		p.t.Fatalf("the page shows an error: %s", text)
	}
}

func (p viewPage) click(element string) {
	p.t.Helper()
	at := browser.Eval[[]float64](p.ctx, p.t, `{ const e = `+element+`; e.scrollIntoView({ block: "center" }); const b = e.getBoundingClientRect(); [b.x + b.width / 2, b.y + b.height / 2] }`)
	p.do(chromedp.MouseClickXY(at[0], at[1]))
}

func (p viewPage) dragTo(time string) {
	p.t.Helper()
	at := browser.Eval[[]float64](p.ctx, p.t, `{ const b = $("timeline").getBoundingClientRect(); [b.x + timeline.x(0), b.x + timeline.x(`+time+`), b.bottom - 8] }`)
	from, to, y := at[0], at[1], at[2]
	p.do(chromedp.MouseEvent("mousePressed", from, y, chromedp.ButtonLeft, chromedp.ClickCount(1)),
		chromedp.MouseEvent("mouseMoved", to, y, chromedp.ButtonLeft),
		chromedp.MouseEvent("mouseReleased", to, y, chromedp.ButtonLeft, chromedp.ClickCount(1)))
}
