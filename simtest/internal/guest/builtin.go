package guest

import (
	"path"
	"slices"
)

// content is what a built-in file reads as. Writes to one are discarded.
type content struct {
	data []byte
	fill func(p []byte) // if not nil, the file is endless

	executable, readOnly bool
}

// status returns the status of the file under a name.
func (c *content) status(name string) status {
	if path.Dir(name) == "/dev" {
		return specialStatus(name, typeCharacter, 0o666)
	}
	s := specialStatus(name, typeRegular, 0o644)
	if c.executable {
		s.Perm = 0o755
	}
	if c.readOnly {
		s.Perm = 0o444
	}
	s.size = int64(len(c.data))
	return s
}

// standardStream returns the descriptor that a name such as /dev/stdout stands for, or -1.
func standardStream(name string) int {
	return slices.Index([]string{"/dev/stdin", "/dev/stdout", "/dev/stderr"}, name)
}

// builtInFile returns a file that every machine has unless its disk has one of that name, or nil.
func (g *guest) builtInFile(name string) *content {
	switch name {
	case "/dev/null":
		return &content{}
	case "/dev/zero":
		return &content{fill: func(p []byte) { clear(p) }}
	case "/dev/urandom", "/dev/random":
		return &content{fill: func(p []byte) {
			for i := range p {
				p[i] = byte(g.rand.Uint64())
			}
		}}
	case "/etc/hosts":
		return &content{data: g.cfg.Hosts.text}
	case "/etc/resolv.conf":
		return &content{data: []byte("nameserver " + nameServer().address.String() + "\n")}
	case "/etc/passwd":
		return &content{data: []byte("root:x:0:0:root:/root:/bin/false\nguest:x:1:1:guest:/:/bin/false\n")}
	case "/etc/group":
		return &content{data: []byte("root:x:0:\nguest:x:1:\n")}
	}
	if g.isExecutable(name) {
		return &content{executable: true}
	}
	if standardStream(name) >= 0 || g.cfg.Taps[name] != nil && path.Dir(name) == "/dev" {
		return &content{}
	}
	return g.kernelFile(name)
}

// builtInNames returns the entries of a directory that every machine has, or nil for any other.
func (g *guest) builtInNames(dir string) []string {
	switch dir {
	case "/":
		return []string{"dev", "etc"}
	case "/dev":
		return []string{"null", "random", "stderr", "stdin", "stdout", "urandom", "zero"}
	case "/etc":
		return []string{"group", "hosts", "passwd", "resolv.conf"}
	}
	return g.kernelNames(dir)
}
