package nodecmd

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/server"
	"simulacrum/internal/node"
	"simulacrum/scenarios"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

const usage = `usage: simulate node -demo N [flags]                     a local cluster of N processes
       simulate node -store DIR [-join ADDR,...] [flags]  one node; the first has no -join
       simulate node status                               list the nodes and the unavailable ranges
       simulate node decommission|recommission NODE       remove a node, or stop removing it
       simulate node reset-password                       make a new password for root
       simulate node certs HOST[,ALIAS...]...             make certificates

Runs the database on real clocks, sockets and files, for study and testing: it is not for production.
One port serves psql, other nodes, /metrics and /health. SIGTERM or Ctrl-C drains and stops a node.

`

const defaultAddress = "127.0.0.1:26257"

// Main runs simulate node and returns its exit code.
func Main(c *output.Console, args []string) int {
	var err error
	switch command := strings.Join(args[:min(len(args), 1)], ""); node.Op(command) {
	case node.ChildCommand:
		return node.ChildMain()
	case "certs":
		err = certs(c, args[1:])
	case node.OpStatus, node.OpDecommission, node.OpRecommission, node.OpResetPassword:
		err = administer(c, node.Op(command), args[1:])
	default:
		err = start(c, args)
	}
	if errors.Is(err, flag.ErrHelp) {
		return c.Done(nil)
	}
	return c.Done(err)
}

func usageError(what string) error {
	return &run.UsageError{What: what, Remedy: "simulate node -help lists the commands and flags"}
}

// parse parses flags before, between and after the other arguments, which it returns.
func parse(c *output.Console, f *flag.FlagSet, args []string) (others []string, err error) {
	f.SetOutput(io.Discard)
	for err = f.Parse(args); err == nil && f.NArg() > 0; err = f.Parse(f.Args()[1:]) {
		others = append(others, f.Arg(0))
	}
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(c.Out, usage)
		f.SetOutput(c.Out)
		f.PrintDefaults()
	} else if err != nil {
		err = usageError(err.Error())
	}
	return others, err
}

func checkAddress(address string) error {
	host, port, _ := net.SplitHostPort(address)
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || host == "" {
		return fmt.Errorf("%q is not HOST:PORT", address)
	}
	return nil
}

// nodeFlags defines the flags that may differ between nodes and between starts.
func nodeFlags(f *flag.FlagSet, cfg *node.Config) {
	f.StringVar(&cfg.Store, "store", "", "the `folder` of the node's data; with -demo, of all stores (default "+demoFolder+")")
	f.StringVar(&cfg.Listen, "listen", defaultAddress, "the `address` to listen on; beyond loopback it needs -certs")
	f.Func("advertise", "the `address` that other nodes dial (default: that of -listen)", func(s string) error {
		cfg.Advertise = s
		return checkAddress(s)
	})
	f.Func("join", "comma-separated `addresses` of other nodes", func(s string) (err error) {
		for address := range strings.SplitSeq(s, ",") {
			address = strings.TrimSpace(address)
			cfg.Join, err = append(cfg.Join, address), errors.Join(err, checkAddress(address))
		}
		return err
	})
	f.Func("locality", "the node's `place`, such as region=us-east,zone=us-east-a", func(s string) (err error) {
		cfg.Locality, err = placement.ParseLocality(s)
		return err
	})
	f.StringVar(&cfg.Certs, "certs", "", "this host's `folder` of simulate node certs: requires TLS of clients, and certificates of nodes")
	f.BoolVar(&cfg.Trust, "trust", false, "let every user of this machine log in without a password, and administer the node; only on loopback")
	f.Func("store-key", "encrypt the store with the 32 bytes in this `file`; to change keys, repeat it with the old one", func(s string) error {
		key, err := node.ReadStoreKey(s)
		cfg.StoreKeys = append(cfg.StoreKeys, key)
		return err
	})
	f.Func("set", "`KNOB=VALUE`, which should be the same on all nodes; may be repeated (simulate -list knobs)", func(s string) error {
		k, err := spec.ParseKnob(s, server.Knobs())
		cfg.Knobs[k.Name] = k.Value.N
		return err
	})
}

// clusterFlags defines the flags that are fixed when a cluster is created.
func clusterFlags(f *flag.FlagSet, cfg *node.Config) {
	f.Func("max-offset", fmt.Sprintf("of a new cluster: the `time` by which its clocks may differ (default %v)", node.DefaultMaxOffset), func(s string) error {
		if flags.Time(&cfg.MaxOffset)(s) != nil || cfg.MaxOffset < time.Millisecond || cfg.MaxOffset > time.Second {
			return errors.New("use 1ms to 1s")
		}
		return nil
	})
	f.Func("isolation", "of a new cluster: the default `level`, read-committed, repeatable-read or serializable (default: all transactions are serializable)", func(s string) error {
		level, err := kv.ParseIsolation(s)
		cfg.Isolation = kv.IsolationPolicy{Honor: true, Default: level}
		return err
	})
	f.Func("dialect", "of a new cluster: the SQL `dialect`, postgresql or cockroachdb (default cockroachdb)", func(s string) error {
		if cfg.Dialect = s; s != scenarios.DialectPostgres && s != scenarios.DialectCockroach {
			return errors.New("use postgresql or cockroachdb")
		}
		return nil
	})
}

func start(c *output.Console, args []string) error {
	f := flag.NewFlagSet("simulate node", flag.ContinueOnError)
	cfg := node.Config{Knobs: node.RealSizes()}
	size := f.Int("demo", 0, fmt.Sprintf("start this `number` of nodes, up to %d, on consecutive ports", maxDemoNodes))
	nodeFlags(f, &cfg)
	clusterFlags(f, &cfg)
	switch others, err := parse(c, f, args); {
	case err != nil:
		return err
	case len(others) > 0:
		return usageError(fmt.Sprintf("unexpected argument %q", others[0]))
	case *size != 0:
		return demo(c, *size, cfg)
	case cfg.Store == "":
		return usageError("a node needs -store FOLDER; -demo 3 starts a whole cluster")
	}
	cfg.FoundingWait = node.RedialTime
	logger := newLog(c.Err)
	n := node.New(cfg, nil, func(line string) { logger.Print(line) })
	return n.Run(context.Background(), func() {
		fmt.Fprintf(c.Out, "n%d is ready\n  sql       psql %s\n  metrics   %s\n", n.ID(), run.Quote(cfg.URL(n.Address(), "")), metricsURL(cfg, n.Address()))
		file := filepath.Join(cfg.Store, node.PasswordFile)
		if _, err := os.Stat(file); err == nil && !cfg.Trust {
			fmt.Fprintf(c.Out, "  password  in %s\n", file)
		} else if n.Founded() && !cfg.Trust {
			fmt.Fprintln(c.Out, "  password  an encrypted store keeps none: simulate node reset-password prints one")
		}
	})
}

func newLog(w io.Writer) *log.Logger { return log.New(w, "", log.LstdFlags|log.Lmicroseconds) }

func metricsURL(cfg node.Config, address string) string {
	if cfg.Certs != "" {
		return "https://" + address + "/metrics"
	}
	return "http://" + address + "/metrics"
}
