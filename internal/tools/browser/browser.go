package browser

import (
	"context"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// Start returns the context of a browser that closes with the test. It skips the test if no browser
// is installed.
func Start(t *testing.T) context.Context {
	t.Helper()
	path := ""
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "chrome"} {
		if p, err := exec.LookPath(name); err == nil {
			path = p
			break
		}
	}
	if path == "" {
		t.Skip("no browser (chromium, chromium-browser, google-chrome, chrome) on the path: the page was not opened")
	}
	opts := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.WindowSize(1280, 900), chromedp.Flag("hide-scrollbars", true))
	if os.Geteuid() == 0 {
		opts = append(opts, chromedp.NoSandbox)
	}
	ctx, cancel := chromedp.NewExecAllocator(context.Background(), opts...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	ctx, cancel = context.WithTimeout(ctx, 60*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// Eval returns the value of a JavaScript expression on the current page.
func Eval[T any](ctx context.Context, t *testing.T, expression string) T {
	t.Helper()
	v, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression))
	if err != nil {
		t.Fatalf("%s: %v", expression, err)
	}
	return v
}

// WaitFor waits until a JavaScript expression is true on the current page.
func WaitFor(ctx context.Context, t *testing.T, condition string) {
	t.Helper()
	for !Eval[bool](ctx, t, condition) {
		time.Sleep(50 * time.Millisecond)
	}
}

// WatchConsole starts collecting the browser's console messages. The returned function fails the
// test for each one so far: a page should log nothing, throw nothing and obey its own policy.
func WatchConsole(ctx context.Context, t *testing.T) (check func()) {
	messages := chromedp.Console(ctx)
	return func() {
		t.Helper()
		const last = "end of the test"
		Eval[bool](ctx, t, `console.log("`+last+`"), true`)
		for m, err := range messages {
			if err != nil {
				t.Fatal(err)
			}
			if m.Text == last {
				return
			}
			t.Errorf("the browser's console has: %s", m)
		}
	}
}
