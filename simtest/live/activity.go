package live

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/survey"
	"simulacrum/simtest/internal/webui"
)

// maxRanges limits the ranges on the live page. It shows the last ones, which hold users' tables.
const maxRanges = 200

// activity is the response to GET /activity. Times are virtual seconds.
type activity struct {
	Now        float64         `json:"now"`
	Window     int             `json:"window"`
	Seconds    []trafficSecond `json:"seconds"`
	Bands      []faultBand     `json:"bands"`
	Statements []statementRow  `json:"statements"`
	Troubled   []statementRow  `json:"troubled"`
	Ranges     []webui.Range   `json:"ranges"`
	MoreRanges int             `json:"ranges_not_listed"`
	Moves      []rangeMove     `json:"moves"`
	// MoreMoves counts the movements after the survey reached its limit.
	MoreMoves int `json:"moves_not_recorded"`
}

// faultBand is the time for which a fault was in force.
type faultBand struct {
	Family string  `json:"family"`
	From   float64 `json:"from"`
	To     float64 `json:"to"`
}

type rangeMove struct {
	At   float64 `json:"at"`
	Text string  `json:"text"`
}

func (s *Session) serveActivity(w http.ResponseWriter, _ *http.Request) {
	var a *activity
	if err := s.between(func() { a = s.activity() }); err != nil {
		http.Error(w, err.Error(), http.StatusGone)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	json.NewEncoder(w).Encode(a)
}

// activity returns a snapshot that shares nothing mutable. It must be called between two steps.
func (s *Session) activity() *activity {
	now, t := time.Duration(s.v.Now()), &s.traffic
	t.updateQuantiles()
	a := &activity{
		Now: now.Seconds(), Window: chartSeconds,
		Seconds: slices.Clone(t.seconds), Statements: slices.Clone(t.recent), Troubled: slices.Clone(t.troubled),
	}
	for _, f := range s.v.Faults() {
		for _, each := range f.Each() {
			if each.End >= now-chartSeconds*time.Second {
				a.Bands = append(a.Bands, faultBand{f.Fault.Kind.Family().String(), each.Start.Seconds(), min(each.End, now).Seconds()})
			}
		}
	}
	if survey := s.v.Survey(); survey != nil {
		a.addRanges(survey, s.v.Cluster().Namer())
	}
	return a
}

func (a *activity) addRanges(s *survey.Survey, namer cluster.Namer) {
	all := s.Now().Ranges
	for _, r := range lastOf(all, maxRanges) {
		a.Ranges = append(a.Ranges, webui.Range{Name: fmt.Sprint("r", r.Desc.RangeID), Start: r.Desc.StartKey.String(), Label: namer.Label(r.Desc.Span()), Bytes: r.Bytes, Replicas: r.Copies, Leaseholder: r.Lease})
	}
	for _, e := range lastOf(s.Events, maxRecent) {
		a.Moves = append(a.Moves, rangeMove{time.Duration(e.At).Seconds(), namer.Readable(e.Text)})
	}
	a.MoreRanges, a.MoreMoves = len(all)-len(a.Ranges), s.Unsaid
}
