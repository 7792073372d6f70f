package builtins

import (
	"fmt"
	"time"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// directives are the layouts of package time for the letters of C's strftime.
var directives = map[byte]string{
	'a': "Mon", 'A': "Monday", 'b': "Jan", 'h': "Jan", 'B': "January", 'c': "Mon Jan _2 15:04:05 2006", 'd': "02", 'e': "_2", 'D': "01/02/06", 'x': "01/02/06",
	'F': "2006-01-02", 'H': "15", 'I': "03", 'j': "002", 'm': "01", 'M': "04", 'p': "PM", 'r': "03:04:05 PM", 'R': "15:04", 'S': "05", 'T': "15:04:05", 'X': "15:04:05",
	'y': "06", 'Y': "2006", 'z': "-0700", 'Z': "MST",
}

// addStrftime has CockroachDB's experimental_strftime, and timeofday.
func addStrftime(b *tables) {
	for _, t := range []string{"date", "timestamp", "timestamptz"} {
		b.register(scalar.Stable, []def{{"experimental_strftime(" + t + ", text) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			micros := types.ToWord(a[0])
			if d, ok := a[0].(types.Date); ok {
				micros = int64(d.Timestamp())
			}
			if !types.ValidTimestamp(micros) {
				return nil, timestampRange()
			}
			return strftime(time.UnixMicro(micros).UTC(), text(a[1]))
		}}})
	}
	b.register(scalar.Volatile, []def{{"timeofday() text", func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
		s, err := session(c)
		if err != nil {
			return nil, err
		}
		return strftime(time.UnixMicro(s.ClockMicros()).UTC(), "%a %b %d %T.%f %Y %Z")
	}}})
}

func strftime(t time.Time, format string) (types.Datum, error) {
	if len(format) > maxTemplate {
		return nil, templateTooLong()
	}
	var out []byte
	for i := 0; i < len(format); i++ {
		if format[i] != '%' || i+1 == len(format) {
			out = append(out, format[i])
			continue
		}
		i++
		year, week := t.ISOWeek()
		switch c := format[i]; c {
		case '%':
			out = append(out, '%')
		case 'n':
			out = append(out, '\n')
		case 't':
			out = append(out, '\t')
		case 'f':
			out = fmt.Appendf(out, "%06d", t.Nanosecond()/1000)
		case 's':
			out = fmt.Append(out, t.Unix())
		case 'w':
			out = fmt.Append(out, int(t.Weekday()))
		case 'u':
			out = fmt.Append(out, (int(t.Weekday())+6)%7+1)
		case 'G':
			out = fmt.Append(out, year)
		case 'V':
			out = fmt.Appendf(out, "%02d", week)
		default:
			if directives[c] == "" {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "the format has an unknown directive %%%c", c)
			}
			out = t.AppendFormat(out, directives[c])
		}
	}
	return types.String(out), nil
}
