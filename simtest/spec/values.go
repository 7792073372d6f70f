package spec

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Duration is a time.Duration that files write as "500ms".
type Duration time.Duration

// String returns the form in files.
func (d Duration) String() string { return time.Duration(d).String() }

// MarshalText implements encoding.TextMarshaler.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Duration) UnmarshalText(b []byte) error {
	t, err := time.ParseDuration(string(b))
	if err != nil {
		return fmt.Errorf("%q is not a duration: write it in quotes with its unit, such as \"500ms\"", b)
	}
	*d = Duration(t)
	return nil
}

// Bytes is an amount of data that files write as "64MiB".
type Bytes int64

// units are those of Bytes, the largest first. Nothing assigns to it.
var units = [...]struct {
	name string
	size Bytes
}{{"TiB", 1 << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"B", 1}}

// String returns the form in files.
func (b Bytes) String() string {
	for _, u := range units {
		if b != 0 && b%u.size == 0 {
			return fmt.Sprintf("%d%s", b/u.size, u.name)
		}
	}
	return "0B"
}

// MarshalText implements encoding.TextMarshaler.
func (b Bytes) MarshalText() ([]byte, error) { return []byte(b.String()), nil }

// maxBytes is a pebibyte.
const maxBytes Bytes = 1 << 50

// UnmarshalText implements encoding.TextUnmarshaler.
func (b *Bytes) UnmarshalText(text []byte) error {
	for _, u := range units {
		s, ok := strings.CutSuffix(string(text), u.name)
		if !ok {
			continue
		}
		if n, err := strconv.ParseUint(s, 10, 63); err == nil && Bytes(n) <= maxBytes/u.size {
			*b = Bytes(n) * u.size
			return nil
		}
		break
	}
	return fmt.Errorf("%q is not a size: write it in quotes with its unit, such as \"64MiB\", up to %s", text, maxBytes)
}

// Percent is a share in millionths, which files write as "40%".
type Percent int64

// Whole is 100%.
const Whole Percent = 1_000_000

// String returns the form in files.
func (p Percent) String() string {
	s := fmt.Sprintf("%d.%04d", int64(p)/10_000, int64(p)%10_000)
	return strings.TrimSuffix(strings.TrimRight(s, "0"), ".") + "%"
}

// MarshalText implements encoding.TextMarshaler.
func (p Percent) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *Percent) UnmarshalText(b []byte) error {
	s, ok := strings.CutSuffix(string(b), "%")
	whole, frac, _ := strings.Cut(s, ".")
	n, err := strconv.ParseUint(whole+(frac + "0000")[:4], 10, 32)
	if !ok || err != nil || len(frac) > 4 || whole == "" {
		return fmt.Errorf("%q is not a percentage: write it in quotes with its sign, such as \"40%%\", with at most four decimals", b)
	}
	*p = Percent(n)
	return nil
}
