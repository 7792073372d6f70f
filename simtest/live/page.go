package live

import (
	_ "embed"
	"net/http"
	"strings"

	"simulacrum/checker/report"
)

//go:embed page.html
var pageHTML string

//go:embed page.js
var pageJS string

// servePage serves the live page, with the style and the chart code of reports inlined.
func servePage(w http.ResponseWriter, _ *http.Request) {
	style, charts := report.Charts()
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; connect-src 'self'; img-src data:")
	strings.NewReplacer("/* style */", string(style), "/* script */", string(charts)+pageJS).WriteString(w, pageHTML)
}
