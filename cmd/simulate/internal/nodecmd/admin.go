package nodecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"simulacrum/checker"
	"simulacrum/db/kv"
	"simulacrum/internal/node"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// requestTimeout limits all requests but decommissioning, which takes as long as the data needs.
const requestTimeout = 30 * time.Second

// administer sends one request to a running node, and prints the response.
func administer(c *output.Console, op node.Op, args []string) error {
	f := flag.NewFlagSet("simulate node "+string(op), flag.ContinueOnError)
	host := f.String("host", defaultAddress, "the `address` of a running node")
	certs := f.String("certs", "", "any host's `folder` of simulate node certs")
	asJSON := f.Bool("json", false, "print the result as JSON")
	others, err := parse(c, f, args)
	if err != nil {
		return err
	}
	q := node.Request{Op: op}
	if op == node.OpDecommission || op == node.OpRecommission {
		id, err := strconv.ParseInt(strings.TrimPrefix(strings.Join(others, " "), "n"), 10, 32)
		if q.Node = kv.NodeID(id); err != nil {
			return usageError(fmt.Sprintf("%s takes one node, such as n3", op))
		}
	} else if len(others) > 0 {
		return usageError(fmt.Sprintf("unexpected argument %q", others[0]))
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	if op == node.OpDecommission {
		if ctx = context.Background(); c.Live {
			fmt.Fprintf(c.Err, "moving the replicas of n%d; after Ctrl-C, the same command resumes\n", q.Node)
		}
	}
	switch r, err := ask(ctx, c, *host, *certs, q); {
	case err != nil:
		return err
	case *asJSON:
		return json.NewEncoder(c.Out).Encode(r)
	case op == node.OpResetPassword:
		_, err := fmt.Fprintln(c.Out, r.Password)
		return err
	default:
		return printStatus(c, r)
	}
}

// ask is node.Ask, and prints what the node waits for meanwhile. A status includes that.
func ask(ctx context.Context, c *output.Console, host, certs string, q node.Request) (node.Response, error) {
	ctx, cancel := context.WithCancel(ctx)
	var reporter sync.WaitGroup
	defer reporter.Wait()
	defer cancel()
	if q.Op != node.OpStatus {
		reporter.Go(func() { node.ReportWaits(ctx, host, certs, func(wait string) { fmt.Fprintln(c.Err, wait) }) })
	}
	return node.Ask(ctx, host, certs, q)
}

func printStatus(c *output.Console, r node.Response) error {
	t := tabwriter.NewWriter(c.Out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "node\taddress\tlocality\tlive\tmembership\treplicas\tversion\tbuild")
	for _, n := range r.Nodes {
		fmt.Fprintf(t, "n%d\t%s\t%s\t%t\t%s\t%d\t%s\t%s\n", n.Node, n.Address, n.Locality, n.Live, n.Membership, n.Replicas, cmp.Or(n.Version, "?"), cmp.Or(n.Build, "?"))
	}
	h := r.Health
	if h.Partial {
		fmt.Fprintf(t, "\nThe system ranges do not answer, so this shows only the %s that the node knows.\n", checker.Plural(r.Ranges, "range"))
	} else {
		fmt.Fprintf(t, "\n%s, each with at least %s\n", checker.Plural(r.Ranges, "range"), checker.Plural(r.MinVoters, "voter"))
	}
	if len(h.Unavailable) > 0 {
		fmt.Fprintln(t, "unavailable:", node.ListIDs("r", h.Unavailable))
	}
	if len(h.UnderReplicated) > 0 {
		fmt.Fprintln(t, "under-replicated:", node.ListIDs("r", h.UnderReplicated))
	}
	for _, wait := range h.Waits {
		fmt.Fprintln(t, wait)
	}
	return t.Flush()
}

// certs makes the certificates of hosts.
func certs(c *output.Console, args []string) error {
	f := flag.NewFlagSet("simulate node certs", flag.ContinueOnError)
	dir := f.String("dir", "certs", "the `folder` of the authority, which is created once; each host gets a folder below it")
	hosts, err := parse(c, f, args)
	if err != nil {
		return err
	}
	if len(hosts) == 0 {
		return usageError("certs takes the name or address of each host, such as db1.example.com,10.0.0.1")
	}
	for _, host := range hosts {
		folder, err := node.WriteCertificates(*dir, strings.Split(host, ","))
		if err != nil {
			return err
		}
		fmt.Fprintf(c.Out, "%s: -certs %s\n", host, run.Quote(folder))
	}
	_, err = fmt.Fprintf(c.Out, "Copy each folder to its host. Clients need only %s; keep ca.key away from all of them.\n", node.AuthorityFile)
	return err
}
