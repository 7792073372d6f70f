package types

import (
	"archive/zip"
	_ "embed" // the zone data
	"encoding/binary"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// zoneData is Go's copy of the IANA time zone database, lib/time/zoneinfo.zip of the distribution.
// Package time/tzdata has the same data, but time.LoadLocation prefers the files of the host.
//
//go:embed zoneinfo.zip
var zoneData string

// zoneFiles holds the files of zoneData by their names in lower case.
var zoneFiles = indexZoneFiles()

func indexZoneFiles() map[string]*zip.File {
	archive, err := zip.NewReader(strings.NewReader(zoneData), int64(len(zoneData)))
	if err != nil {
		panic("types: the embedded zoneinfo.zip is damaged: " + err.Error())
	}
	files := make(map[string]*zip.File, len(archive.File))
	for _, f := range archive.File {
		files[strings.ToLower(f.Name)] = f
	}
	return files
}

// LoadZone returns a time zone by name, or nil if there is none. It accepts a name of the IANA
// database in any case, an abbreviation ("PST"), an offset east of UTC ("-8", "+05:30") and a POSIX
// zone ("UTC-3", "CST7CDT,M4.1.0,M10.5.0"), whose offsets count west of UTC.
func LoadZone(name string) *Zone {
	name = strings.TrimSpace(name)
	lower := strings.ToLower(name)
	switch lower {
	case "", "localtime":
		return nil
	case "utc", "z", "zulu", "universal", "default":
		return UTC
	}
	if z := namedZone(lower); z != nil {
		return z
	}
	if z := abbreviatedZone(lower); z != nil {
		return z
	}
	if seconds, rest, ok := scanOffset(lower); ok && rest == "" {
		return FixedZone(seconds)
	}
	return posixZone(name)
}

// SessionZone returns the zone that SET TIME ZONE means, or nil. A plain number is in hours east of
// UTC. An offset with a colon counts west in PostgreSQL, which reads it as a POSIX zone, and east
// in CockroachDB.
func SessionZone(name string, postgres bool) *Zone {
	limit := 24.0
	if postgres {
		limit = maxPOSIXHours
	}
	if hours, err := strconv.ParseFloat(name, 64); err == nil && hours >= -limit && hours <= limit {
		return FixedZone(int(hours * 3600))
	}
	if postgres && isBareOffset(name) {
		return posixZone(name)
	}
	return LoadZone(name)
}

// ConversionZone returns the zone that AT TIME ZONE and literals mean, or nil. Abbreviations take
// precedence over names, so that CET has no daylight saving time, and offsets count west of UTC.
func ConversionZone(name string) *Zone {
	if z := abbreviatedZone(strings.ToLower(name)); z != nil {
		return z
	}
	if !isBareOffset(name) {
		return LoadZone(name)
	}
	if z := posixZone(name); z != nil && isDigit(name[0]) {
		return z
	}
	if seconds, rest, ok := scanOffset(name); ok && rest == "" {
		return FixedZone(-seconds)
	}
	return posixZone(name)
}

func isBareOffset(s string) bool { return s != "" && (s[0] == '+' || s[0] == '-' || isDigit(s[0])) }

// namedZone returns a zone of the IANA database by its lower-case name, or nil.
func namedZone(lower string) *Zone {
	f, ok := zoneFiles[lower]
	if !ok {
		return nil
	}
	r, err := f.Open()
	if err != nil {
		return nil
	}
	defer r.Close()
	data := make([]byte, f.UncompressedSize64)
	if _, err := io.ReadFull(r, data); err != nil {
		return nil
	}
	loc, err := time.LoadLocationFromTZData(f.Name, data)
	if err != nil {
		return nil
	}
	return &Zone{Name: f.Name, Location: loc}
}

// maxPOSIXHours is the largest offset of a POSIX zone.
const maxPOSIXHours = 167

// posixSyntax matches "STD offset [DST [offset] [,rule,rule]]".
// A name may contain anything but digits, commas and signs.
var posixSyntax = regexp.MustCompile(`^(<[^>]*>|[^\d,+-]*)([+-]?)(\d{1,3})(?::(\d\d?))?(?::(\d\d?))?` +
	`(?:(<[^>]+>|[^\d,+:-][^\d,+-]*)((?:[+-]?\d{1,2}(?::\d\d){0,2})?(?:(?:,(?:M\d\d?\.[1-5]\.[0-6]|J?\d{1,3})(?:/[+-]?[\d:]+)?){2})?))?$`)

// posixZone returns the zone of a POSIX TZ string, or nil. One that starts with a colon names a file.
func posixZone(name string) *Zone {
	m := posixSyntax.FindStringSubmatch(name)
	if m == nil || name[0] == ':' || atoi(m[3]) > maxPOSIXHours || atoi(m[4]) > 59 || atoi(m[5]) > 60 {
		return nil
	}
	east := atoi(m[3])*3600 + atoi(m[4])*60 + atoi(m[5])
	if m[2] != "-" {
		east = -east
	}
	standard := strings.ToUpper(strings.Trim(m[1], "<>"))
	switch {
	case m[6] == "" && m[1] == "":
		return FixedZone(east)
	case m[6] == "":
		return &Zone{Name: name, Location: time.FixedZone(standard, east)}
	}
	// Package time reads POSIX rules only from the footer of a TZif file, so build one that has a
	// single local time type and no transitions.
	block := append([]byte("TZif2"), make([]byte, 15+4*4)...)
	block = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(block, 1), 1)
	block = append(binary.BigEndian.AppendUint32(block, uint32(east)), 0, 0, 0)
	rule := "<" + standard + ">" + string(appendOffset(nil, int64(-east))) + "<" + strings.ToUpper(strings.Trim(m[6], "<>")) + ">" + m[7]
	loc, err := time.LoadLocationFromTZData(name, slices.Concat(block, block, []byte("\n"+rule+"\n")))
	if err != nil {
		return nil
	}
	return &Zone{Name: name, Location: loc}
}

// OffsetName is PostgreSQL's name of a zone without rules: "<-08>+08".
func OffsetName(seconds int) string {
	return "<" + string(appendOffset(nil, int64(seconds))) + ">" + string(appendOffset(nil, -int64(seconds)))
}

// FixedZone is the zone that is always the same number of seconds ahead of UTC.
func FixedZone(seconds int) *Zone {
	return &Zone{Name: OffsetName(seconds), Location: time.FixedZone(string(appendOffset(nil, int64(seconds))), seconds)}
}

func fixedZone(name string, seconds int) *Zone {
	return &Zone{Name: name, Location: time.FixedZone(name, seconds)}
}

// scanOffset reads "+5", "-08", "+05:30", "-0330" or "+01:02:03" at the beginning of s, as seconds.
func scanOffset(s string) (seconds int, rest string, ok bool) {
	if s == "" {
		return 0, s, false
	}
	neg := s[0] == '-'
	if neg || s[0] == '+' {
		s = s[1:]
	}
	digits := 0
	for digits < len(s) && isDigit(s[digits]) {
		digits++
	}
	var parts [3]int
	switch {
	case digits == 0 || digits > 6:
		return 0, s, false
	case digits > 2: // hhmm, hhmmss
		n := atoi(s[:digits])
		if digits > 4 {
			parts = [3]int{n / 10000, n / 100 % 100, n % 100}
		} else {
			parts = [3]int{n / 100, n % 100}
		}
		s = s[digits:]
	default:
		parts[0] = atoi(s[:digits])
		s = s[digits:]
		for i := 1; i < 3 && len(s) > 2 && s[0] == ':' && isDigit(s[1]) && isDigit(s[2]); i++ {
			parts[i] = atoi(s[1:3])
			s = s[3:]
		}
	}
	if parts[0] > 15 || parts[1] > 59 || parts[2] > 59 {
		return 0, s, false
	}
	seconds = parts[0]*3600 + parts[1]*60 + parts[2]
	if neg {
		seconds = -seconds
	}
	return seconds, s, true
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// atoi reads digits, which are few enough to fit.
func atoi(s string) int {
	n := 0
	for i := range len(s) {
		n = n*10 + int(s[i]-'0')
	}
	return n
}
