package report

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	_ "embed" // the page, its style and its script are files beside this one
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"slices"
	"sort"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/guarantee"
)

//go:embed assets/page.html
var pageHTML string

//go:embed assets/explanation.html
var explanationHTML string

//go:embed assets/page.css
var pageCSS string

//go:embed assets/charts.js
var chartsJS string

//go:embed assets/diagram.js
var diagramJS string

//go:embed assets/page.js
var pageJS string

//go:embed assets/uPlot.iife.min.js
var plotJS string

//go:embed assets/uPlot.min.css
var plotCSS string

// page is what the template sees: text, already decided.
type page struct {
	Policy           template.HTMLAttr
	Style            template.CSS
	Plot, Script     template.JS
	Data             template.JS
	R                *Report
	Valid            string
	Glyph            string
	Headline, Reason string
	Facts            []fact
	Figures          []figure
	Checks           []checkRow
	Passed           []checkRow // folded
	PassedSummary    string
	Measured         []checkRow // shown as figures
	Diagram          *diagramData
	Curve            *curvePlot
	Examples         []example
	Charts, Marked   bool
	PointsNote       string
	Rows             []timelineRow
	Ticks            []tick
	Families         []string
	Faults           []faultRow
	Idle             int
	Regions          []region
	Kinds            []kindRow
	Errors           []errorRow
	MoreErrors       int
	Places           *places
	Availability     []availabilityRow
	NeverReached     []Probe
	Reached          int
	Files            []fact
}

type fact struct{ Name, Value string }

type checkRow struct {
	checker.Verdict
	Glyph string
	Open  bool
	Ops   string
	Parts []detail
	Names []example // what is shown of it below
}

// detail is an explanation: a sentence, and the operations it quotes.
type detail struct {
	Text  string
	Lines []string
}

type faultRow struct {
	Fault
	Class, From, To, Lasted, On, Outage, Wait string
}

type region struct {
	Name  string
	Zones []zone
}

type zone struct {
	Name  string
	Nodes []Node
}

// HTML writes the page. It contains its style, script and data, and asks for
// nothing else.
func (r *Report) HTML(w io.Writer) error {
	s := r.series()
	data, err := json.Marshal(s)
	if err != nil {
		return err
	}
	p := &page{R: r, Script: template.JS(pageJS + diagramJS), Data: template.JS(data), Diagram: s.Diagram}
	p.Style, p.Plot = Charts()
	p.Policy = policy(string(p.Style), string(p.Plot), string(p.Script))
	p.verdict(r)
	if err := p.examples(r); err != nil {
		return err
	}
	p.groupChecks()
	p.Figures = r.headlines(p.Measured)
	p.facts(r)
	if r.Explanation != nil {
		p.Curve = r.Explanation.Curve.plot()
	}
	p.Charts, p.Marked = s.Of > 0, len(s.Marks) > 0
	p.PointsNote = "All completed operations are drawn."
	if s.Shown < s.Of {
		p.PointsNote = fmt.Sprintf("%s of %s completed operations are drawn: the slowest of each outcome in each thousandth of the run, and a sample of the rest.", thousands(s.Shown), thousands(s.Of))
	}
	p.Kinds, p.Errors = r.operations()
	if len(p.Errors) > 8 {
		p.MoreErrors = len(p.Errors) - 8
		p.Errors = p.Errors[:8]
	}
	p.Rows, p.Ticks = r.timeline(), ticks(r.span())
	p.faults(r)
	p.regions(r)
	p.places(r)
	p.Availability = r.availability()
	for _, probe := range r.Probes {
		if probe.Count == 0 {
			p.NeverReached = append(p.NeverReached, probe)
		} else {
			p.Reached++
		}
	}
	p.files(r)
	t, err := template.New("page").Funcs(r.templateFuncs()).Parse(pageHTML + explanationHTML)
	if err != nil {
		return err
	}
	var b bytes.Buffer
	if err := t.Execute(&b, p); err != nil {
		return err
	}
	_, err = w.Write(b.Bytes())
	return err
}

func (r *Report) templateFuncs() template.FuncMap {
	return template.FuncMap{
		"thousands": thousands, "millis": millis, "clock": moment, "exact": history.Clock, "readable": r.people,
		"isID": func(s string) string { return "check-" + s },
		"paragraphs": func(text string) []string {
			return slices.DeleteFunc(strings.Split(text, "\n\n"), func(p string) bool { return strings.TrimSpace(p) == "" })
		},
	}
}

// Stylesheet returns the style of a report, and the content security policy for a page that has
// this style and no scripts.
func Stylesheet() (template.CSS, template.HTMLAttr) { return StylesheetWith("") }

// StylesheetWith is like Stylesheet, for a page that adds rules of its own.
func StylesheetWith(rules string) (template.CSS, template.HTMLAttr) {
	return template.CSS(pageCSS + rules), policy(pageCSS + rules)
}

// Charts returns the style of a report including that of its charts, and a script that defines
// uPlot and the object charts. assets/charts.js documents the latter.
func Charts() (template.CSS, template.JS) {
	return template.CSS(plotCSS + "\n" + pageCSS), template.JS(plotJS + "\n" + chartsJS)
}

// policy allows the inline blocks by their hashes and nothing else: no network,
// no frames, no forms, no script that a history smuggled in.
func policy(style string, scripts ...string) template.HTMLAttr {
	hash := func(s string) string {
		sum := sha256.Sum256([]byte(s))
		return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
	}
	src := make([]string, len(scripts))
	for i, s := range scripts {
		src[i] = hash(s)
	}
	return template.HTMLAttr(fmt.Sprintf(`content="default-src 'none'; script-src %s; style-src %s; base-uri 'none'; form-action 'none'"`, strings.Join(src, " "), hash(style)))
}

func glyph(v checker.Valid) string {
	switch v {
	case checker.OK:
		return "✓"
	case checker.Violation:
		return "✕"
	case checker.Vacuous:
		return "∅"
	}
	return "?"
}

// glyphOf is a dash where nothing was judged.
func glyphOf(v *checker.Verdict) string {
	if v.Unjudged {
		return "–"
	}
	return glyph(v.Valid)
}

// holds sums up checks without an objection, of which some had nothing to judge.
func holds(checks, unjudged int) string {
	if unjudged == 0 {
		return fmt.Sprintf("all %d checks passed", checks)
	}
	return fmt.Sprintf("%s passed, %d had nothing to check", checker.Plural(checks-unjudged, "check"), unjudged)
}

// named tells whether a verdict has anomalies by name to show.
func named(v *checker.Verdict) bool { return len(v.Figures) > 0 && v.Figures[0].Doc != "" }

// verdict fills in the headline and the table of checks. The worst checks come first, and among
// those the ones that name anomalies.
func (p *page) verdict(r *Report) {
	worst := checker.Worst(r.Verdicts...)
	p.Valid, p.Glyph = worst.String(), glyph(worst)
	p.Headline = map[checker.Valid]string{checker.OK: "No violation found", checker.Violation: "Violation", checker.Unknown: "Not decided", checker.Vacuous: "Too few operations"}[worst]
	vs := r.verdicts()
	sort.SliceStable(vs, func(i, j int) bool {
		if vs[i].Valid == vs[j].Valid {
			return named(&vs[i]) && !named(&vs[j])
		}
		return checker.Worst(vs[i], vs[j]) == vs[i].Valid
	})
	checks, unjudged := len(vs), 0
	for _, v := range vs {
		if onlyMeasures(&v) {
			checks--
		} else if v.Unjudged {
			unjudged++
		}
		row := checkRow{Verdict: v, Glyph: glyphOf(&v), Open: v.Valid != checker.OK}
		for _, d := range v.Details {
			text, rest, _ := strings.Cut(d, "\n")
			part := detail{Text: text}
			for _, l := range strings.Split(rest, "\n") {
				if l = strings.TrimSpace(l); l != "" {
					part.Lines = append(part.Lines, l)
				}
			}
			row.Parts = append(row.Parts, part)
		}
		if len(v.Ops) > 0 {
			row.Ops = strings.Trim(fmt.Sprint(v.Ops), "[]")
		}
		p.Checks = append(p.Checks, row)
	}
	switch {
	case len(vs) == 0:
		p.Reason = "no check was run"
	case worst == checker.OK:
		p.Reason = holds(checks, unjudged)
		if held := r.account().Headline(); held != "" {
			p.Reason = "Held: " + held
		}
	case r.Race != nil:
		p.Reason = r.Race.Caption
	case r.Timeline != nil:
		p.Reason = r.Timeline.Check + ": " + r.Timeline.Message
	default:
		p.Reason = vs[0].Check + ": " + vs[0].Summary
	}
}

// AlsoHeld describes what held in a run that did not pass.
func (p *page) AlsoHeld() string {
	if p.Valid == checker.OK.String() {
		return ""
	}
	return p.R.account().Headline()
}

// Refuted names the anomalies and the guarantees that they violate, or returns "" if there are none.
func (p *page) Refuted() string {
	a := p.R.account()
	if len(a.Anomalies) == 0 {
		return ""
	}
	return strings.Join(a.Titles(), "; ") + ". Violated: " + a.Phrase(guarantee.Violated)
}

func (r *Report) account() *guarantee.Account {
	verdicts := r.Verdicts
	if r.Judged != nil {
		verdicts = r.Judged
	}
	if r.Circumstances == nil {
		return guarantee.Judge(verdicts, checker.RecordedCircumstances(r.History))
	}
	return guarantee.Judge(verdicts, *r.Circumstances)
}

// Untimed reports whether the history gives only the order of its events.
func (p *page) Untimed() bool { return p.R.untimed() }

// Sensitivities returns what the checks of histories could have found.
func (p *page) Sensitivities() []string { return checker.Sensitivities(p.R.Verdicts) }

// onlyMeasures reports whether a verdict is a measurement that judges nothing.
func onlyMeasures(v *checker.Verdict) bool {
	return v.Headline != nil && v.Valid == checker.OK && v.Unjudged
}

// groupChecks moves measurements and passing checks out of p.Checks.
func (p *page) groupChecks() {
	all, unjudged := p.Checks, 0
	p.Checks = nil
	for _, c := range all {
		if c.Headline != nil {
			p.Measured = append(p.Measured, c)
		}
		switch {
		case c.Valid != checker.OK:
			p.Checks = append(p.Checks, c)
		case !onlyMeasures(&c.Verdict):
			p.Passed = append(p.Passed, c)
			if c.Unjudged {
				unjudged++
			}
		}
	}
	p.PassedSummary = checker.Plural(len(p.Passed)-unjudged, "check") + " passed"
	if unjudged > 0 {
		p.PassedSummary = holds(len(p.Passed), unjudged)
	}
}

// Unillustrated returns the checks that did not pass and have no example. The page shows their
// details at the top, in place of an example.
func (p *page) Unillustrated() []checkRow {
	return slices.DeleteFunc(slices.Clone(p.Checks), func(c checkRow) bool { return len(c.Names) > 0 || len(c.Parts) == 0 && c.Waits == "" })
}

func (p *page) facts(r *Report) {
	add := func(name, value string) {
		if value != "" {
			p.Facts = append(p.Facts, fact{name, value})
		}
	}
	add("Scenario", r.Scenario)
	if r.Recorded == "" {
		add("Seed", fmt.Sprint(r.Seed))
		add("Virtual time", duration(r.SimTime))
	}
	add("File", r.Recorded)
	if r.WallTime > 0 {
		add("Took", fmt.Sprintf("%s (%.0f× real time)", duration(r.WallTime), r.SimTime.Seconds()/max(r.WallTime.Seconds(), 1e-9)))
	}
	if r.Events > 0 {
		add("Events", thousands(int(r.Events)))
	}
	add("Trace hash", r.TraceHash)
	add("Build", r.Build)
	add("Started", r.Started)
}

func duration(d time.Duration) string {
	if d >= time.Minute {
		return d.Round(time.Second).String()
	}
	return fmt.Sprintf("%.2f s", d.Seconds())
}

// thousands prints a number in groups of three, with thin spaces.
func thousands(n int) string {
	s := fmt.Sprint(n)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "\u202f" + s[i:]
	}
	return s
}

func (p *page) faults(r *Report) {
	used := map[string]bool{}
	for _, f := range r.Faults {
		row := faultRow{Fault: f, Class: familyOf(f.Family), From: "never", To: "–", Lasted: "–", On: "–"}
		outage, wait := r.impactOf(f.Spells...)
		row.Outage, row.Wait = cmp.Or(outage, "–"), cmp.Or(wait, "–")
		if n := len(f.Spells); n > 0 {
			row.From, row.To, row.On = moment(f.Spells[0].Start), moment(f.Spells[n-1].End), f.on()
			if f.Spells[n-1].End == history.Never {
				row.To = "not healed"
			} else {
				row.Lasted = moment(f.Spells[n-1].End - f.Spells[0].Start)
			}
			used[row.Class] = true
		}
		if f.Effects == 0 {
			p.Idle++
		}
		p.Faults = append(p.Faults, row)
	}
	for _, f := range append(families[:], "other") {
		if used[f] {
			p.Families = append(p.Families, f)
		}
	}
}

// on returns the names of the machines that a fault hit.
func (f Fault) on() string {
	var all []string
	for _, s := range f.Spells {
		for _, t := range s.Targets {
			if !slices.Contains(all, t) {
				all = append(all, t)
			}
		}
	}
	if len(all) == 0 && slices.ContainsFunc(f.Spells, func(s Spell) bool { return s.Missed }) {
		return "none"
	}
	if len(all) == 0 {
		return "cluster"
	}
	return strings.Join(all, ", ")
}

func (p *page) regions(r *Report) {
	for _, n := range r.orderedNodes() {
		if len(p.Regions) == 0 || p.Regions[len(p.Regions)-1].Name != n.Region {
			p.Regions = append(p.Regions, region{Name: n.Region})
		}
		g := &p.Regions[len(p.Regions)-1]
		at := -1
		for i := range g.Zones {
			if g.Zones[i].Name == n.Zone {
				at = i
			}
		}
		if at < 0 {
			g.Zones = append(g.Zones, zone{Name: n.Zone})
			at = len(g.Zones) - 1
		}
		g.Zones[at].Nodes = append(g.Zones[at].Nodes, n)
	}
}

func (p *page) files(r *Report) {
	p.Files = []fact{{"results.json", "every verdict, with counts and witnesses"}, {"history.jsonl", "every operation, one per line"}, {"history.edn", "the same as Jepsen events"}}
	if r.Recorded == "" {
		p.Files = append(p.Files, fact{"plan.txt", "the fault plan, to replay or edit"})
	}
	if r.certified() {
		p.Files = append(p.Files, fact{"certificate.json", "the serial order of each pass and the cycles of each violation, for independent verification"})
	}
	if len(r.Leads) > 0 {
		p.Files = append(p.Files, fact{"events.txt", "the events of each operation in the examples"})
	}
	if r.Trace != nil {
		p.Files = append(p.Files, fact{"trace.txt", "every event with its cause and its messages; operations by number"})
	}
	if r.Porcupine != nil {
		p.Files = append(p.Files, fact{"porcupine.html", "the operations on key " + r.PorcupineKey + ", with the longest linearization"})
	}
	for _, f := range r.Files {
		p.Files = append(p.Files, fact{f.Name, f.Doc})
	}
}
