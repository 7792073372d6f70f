package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"

	"simulacrum/internal/host/process"
)

// errNoDrain is the cause of a stop that hands nothing over.
var errNoDrain = errors.New("stop without draining")

// Run runs the node as the only work of this process, until SIGTERM, Ctrl-C or the end of the context.
// A second signal ends the process at once. ready is called when the node serves. Run fails
// on a system that CheckSystem rejects.
func (n *Node) Run(ctx context.Context, ready func()) error {
	if err := CheckSystem(); err != nil {
		return err
	}
	process.MakeFilesPrivate()
	ctx, restore := signal.NotifyContext(ctx, syscall.SIGTERM, os.Interrupt)
	defer restore()
	context.AfterFunc(ctx, restore)
	if err := n.Start(ctx); err != nil && ctx.Err() != nil {
		return nil
	} else if err != nil {
		return err
	}
	ready()
	defer context.AfterFunc(ctx, func() {
		n.log.print("stopping")
		n.Stop(context.Cause(ctx) != errNoDrain)
	})()
	err := n.Wait()
	if errors.Is(err, ErrDecommissioned) {
		n.log.print(err.Error())
		return nil
	}
	return err
}

// exitPrefix starts the line in which a child reports why it exits.
const exitPrefix = "exit"

// ChildMain is the child's side of StartProcess. It returns the exit code.
func ChildMain() int {
	if err := runChild(); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", exitPrefix, err)
		return 1
	}
	return 0
}

func runChild() error {
	port := os.NewFile(3, "listener")
	l, err := net.FileListener(port)
	if err != nil {
		return err
	}
	port.Close()
	var cfg Config
	orders := json.NewDecoder(os.Stdin)
	if err := orders.Decode(&cfg); err != nil {
		return err
	}
	n := New(cfg, l, func(line string) { fmt.Fprintln(os.Stderr, line) })
	ctx, stop := context.WithCancelCause(context.Background())
	defer stop(nil)
	go func() {
		for {
			var o order
			switch err := orders.Decode(&o); {
			case err != nil: // the parent has exited
				os.Exit(1)
			case o.ClockOffset != nil:
				n.world.SetClockOffset(*o.ClockOffset)
			case o.Routes != nil:
				n.routes.Store(&o.Routes)
			case o.Drain:
				stop(nil)
			case o.Stop:
				stop(errNoDrain)
			}
		}
	}()
	return n.Run(ctx, func() { fmt.Println("ready") })
}
