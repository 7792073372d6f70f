package node

import (
	"io"
	"os"
	"os/exec"

	"simulacrum/internal/host/process"
)

// Scratch is a temporary folder for stores, which is removed even if this process is killed.
type Scratch struct {
	Dir     string
	janitor *exec.Cmd
	input   io.Closer
}

// janitor removes the folder $1 when its input closes. Nodes that are just exiting may still add files.
const janitor = `read -r line; rm -rf "$1" || { sleep 1; rm -rf "$1"; }`

// NewScratch creates a folder below the system's temporary folder.
func NewScratch() (*Scratch, error) {
	dir, err := os.MkdirTemp("", "simulate-nodes-")
	if err != nil {
		return nil, err
	}
	s := &Scratch{Dir: dir, janitor: exec.Command("/bin/sh", "-c", janitor, "janitor", dir)}
	process.Detach(s.janitor)
	if s.input, err = s.janitor.StdinPipe(); err == nil {
		err = s.janitor.Start()
	}
	if err != nil {
		os.Remove(dir)
		return nil, err
	}
	return s, nil
}

// Remove removes the folder.
func (s *Scratch) Remove() {
	s.input.Close()
	_ = s.janitor.Wait()
}
