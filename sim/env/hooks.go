package env

// A probe whose name has one of these prefixes marks more than a rare point. A
// system lists such probes with all others, and seeds then draw faults for them.
const (
	// BuggifyPrefix marks a rare but legal path that a fault can force: see Buggify.
	BuggifyPrefix = "buggify: "
	// MessagePrefix marks a kind of message that a fault can hold or drop: see Intercepts.
	MessagePrefix = "message: "
	// RolePrefix marks a role, such as "role: leader". The process that last reached the probe has
	// the role, for the range that it was working on, and faults can aim at it.
	RolePrefix = "role: "
)

// Hooks is implemented by a Process that runs in the simulator. Code calls the functions of the same
// names, which do nothing on other processes. An Env that wraps another must have a method
// Unwrap() Env for them to reach the simulator.
type Hooks interface {
	SetRange(id int64) (previous int64)
	Buggify(path Probe) bool
	Intercepts(kind Probe) bool
	Postpone(kind Probe, deliver func())
}

func hooksOf(p Process) Hooks {
	for {
		switch q := p.(type) {
		case Hooks:
			return q
		case interface{ Unwrap() Env }:
			p = q.Unwrap()
		default:
			return nil
		}
	}
}

// SetRange declares that the running task or callback works on a range, or on whatever numbered part
// the system divides its data into, and returns the previous one. 0 is none. Its probes and waits
// then belong to that range, and so do those of the tasks that it starts.
func SetRange(p Process, id int64) (previous int64) {
	if h := hooksOf(p); h != nil {
		return h.SetRange(id)
	}
	return 0
}

// Buggify reports whether a fault forces the caller to take a rare but legal path now. If so, it
// reaches the path's probe. The idea and the name are FoundationDB's.
func Buggify(p Process, path Probe) bool {
	h := hooksOf(p)
	return h != nil && h.Buggify(path)
}

// Intercepts reports whether a fault takes messages of this kind away from the process. The caller
// must then pass the message's handling to Postpone. The calls are separate so that the usual case
// allocates no closure.
func Intercepts(p Process, kind Probe) bool {
	h := hooksOf(p)
	return h != nil && h.Intercepts(kind)
}

// Postpone calls deliver as a callback when the fault that intercepts the kind ends, or never if the
// fault drops messages.
func Postpone(p Process, kind Probe, deliver func()) { hooksOf(p).Postpone(kind, deliver) }
