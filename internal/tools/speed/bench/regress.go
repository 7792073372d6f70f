package main

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"

	"simulacrum/internal/host/suites"
)

var regressTotals = regexp.MustCompile(`total: \d+ statements.* (\d+) rows, (\d+) accepts, (\d+) internal`)

// measureRegress compares simulate serve with PostgreSQL on the latter's regression scripts. It prints
// the table of .ci/regress-diff, and the number of statements that succeed with a wrong result.
func measureRegress(binary string) error {
	data, err := suites.Folder()
	if err != nil {
		return err
	}
	if data == "" {
		return fmt.Errorf("%s is not set; see CONTRIBUTING.md, Public suites", suites.Variable)
	}
	pg, reference, err := launchOnTCP()
	if err != nil {
		return err
	}
	defer pg.Stop()
	ports, err := freePorts(1)
	if err != nil {
		return err
	}
	start := fmt.Sprintf("%q serve -dialect postgresql -pace fast -listen %s -out %q", binary, ports[0], binary+"-out")
	out, err := output(exec.Command(".ci/regress-diff", "--start", start, "--log", binary+"-log",
		filepath.Join(data, "sql", "regress"), reference, "postgres://root@"+ports[0]+"/defaultdb"))
	if err != nil {
		return err
	}
	fmt.Print(out)
	// A script that was given up counts as an internal error, and its other statements are missing.
	totals := regressTotals.FindStringSubmatch(out)
	if totals == nil || totals[3] != "0" {
		return errors.New("the totals are missing or have internal errors; run .ci/regress-diff for its log")
	}
	otherRows, _ := strconv.Atoi(totals[1])
	accepted, _ := strconv.Atoi(totals[2])
	fmt.Printf("wrong results: %d\n", otherRows+accepted)
	return nil
}
