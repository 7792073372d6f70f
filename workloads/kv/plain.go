package kv

import (
	"regexp"
	"strconv"
)

// balances finds what the workload bank stores in accounts, in a text about them: as
// "s00/acct/003: 1678", "s00/acct/003 = 1678" or "s00/acct/003 1678 → 3355".
var balances = regexp.MustCompile(`(s\d+/acct/\d+(?::| =)? ?)(\d{8,19})(?:( → )(\d{8,19}))?`)

// Plain writes values in a text the way people do, which carry more than they stand
// for: the balances of accounts without the number that tells versions apart.
func Plain(text string) string {
	balance := func(s string) string {
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil || s == "" {
			return s
		}
		return strconv.FormatInt(n&balanceMask, 10)
	}
	return balances.ReplaceAllStringFunc(text, func(s string) string {
		m := balances.FindStringSubmatch(s)
		return m[1] + balance(m[2]) + m[3] + balance(m[4])
	})
}
