package tpcc

import (
	"fmt"
	"strconv"
	"strings"
)

// Money is an amount in cents.
type Money int64

// String is the amount as SQL writes it: 12.34.
func (m Money) String() string {
	sign := ""
	if m < 0 {
		sign, m = "-", -m
	}
	return sign + strconv.FormatInt(int64(m/100), 10) + "." + string([]byte{'0' + byte(m/10%10), '0' + byte(m%10)})
}

// parseMoney reads an amount with at most two digits after the point.
func parseMoney(text string) (Money, error) {
	whole, part, _ := strings.Cut(strings.TrimPrefix(text, "-"), ".")
	n, err := strconv.ParseInt(whole+(part + "00")[:2], 10, 64)
	if err != nil || len(strings.TrimRight(part, "0")) > 2 {
		return 0, fmt.Errorf("%q is no amount", text)
	}
	if strings.HasPrefix(text, "-") {
		n = -n
	}
	return Money(n), nil
}
