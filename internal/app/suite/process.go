package suite

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	osexec "os/exec"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/app/upstream"
	"simulacrum/internal/host/process"
	"simulacrum/simtest/cli/output"
)

// killDelay is how long a command has to exit after SIGTERM.
const killDelay = 2 * time.Second

// errTimeout is the result of a command that exceeded -timeout.
var errTimeout = errors.New("the command timed out")

// runCommand runs a command with its output in a file. It returns nil, errTimeout, the context's
// error, an *exec.ExitError, or why the command did not start. When it returns, the command's
// process group has been killed, including processes that it left in the background.
func runCommand(ctx context.Context, argv, env []string, outputFile string, timeout time.Duration) error {
	out, err := os.OpenFile(outputFile, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer out.Close()
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, errTimeout)
	defer cancel()
	cmd := osexec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = env, out, out, killDelay
	group := process.NewGroup(cmd)
	cmd.Cancel = group.Terminate
	err = group.Start()
	if err == nil {
		err = cmd.Wait()
		group.Close()
	}
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// conflictingVariables would send libpq to another server, or make it reject this one.
var conflictingVariables = []string{"PGHOSTADDR", "PGSERVICE", "PGREQUIRESSL", "PGREQUIREAUTH", "PGCHANNELBINDING", "PGSSLNEGOTIATION", "PGSSLROOTCERT", "PGGSSENCMODE"}

// environment returns the inherited variables, changed to point to the database at address. It
// sets only those that all drivers accept. server is that of -upstream, or nil.
func environment(inherited []string, address string, seed uint64, server *upstream.Server) ([]string, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	u.Scheme = "postgresql" // SQLAlchemy rejects the short form
	env := slices.DeleteFunc(slices.Clone(inherited), func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return slices.Contains(conflictingVariables, name)
	})
	password, hasPassword := u.User.Password()
	for i, v := range env {
		switch name, value, _ := strings.Cut(v, "="); {
		case server == nil:
		case server.IsPassword(value) && strings.Contains(name, "PASS"):
			env[i] = name + "=" + password
		default: // a variable such as TEST_DATABASE_URL would lead past the copy
			env[i] = name + "=" + server.Redirect(value, *u)
		}
	}
	if hasPassword {
		env = append(env, "PGPASSWORD="+password)
	}
	// Of duplicate variables, os/exec uses the last.
	return append(env, "DATABASE_URL="+u.String(), "PGHOST="+u.Hostname(), "PGPORT="+u.Port(), "PGUSER="+u.User.Username(),
		"PGDATABASE="+strings.TrimPrefix(u.Path, "/"), "PGSSLMODE=disable", fmt.Sprintf("SIMULATE_SEED=%d", seed)), nil
}

// Limits of the output that a failure shows. The file has all of it.
const maxTailLines, maxTailBytes = 50, 32 << 10

// tail returns the last lines of a file.
func tail(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	data, err := io.ReadAll(io.NewSectionReader(f, max(0, info.Size()-maxTailBytes), maxTailBytes))
	if err != nil {
		return "", err
	}
	lines := strings.Split(strings.TrimRight(strings.ToValidUTF8(string(data), "?"), "\n"), "\n")
	lines = lines[max(0, len(lines)-maxTailLines):]
	for i := range lines {
		lines[i] = output.Cut(lines[i])
	}
	return strings.Join(lines, "\n"), nil
}
