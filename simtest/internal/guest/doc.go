// Package guest runs an unmodified Go program, compiled to WebAssembly by "simulate build", as the process of a simulated
// machine.
//
//	program ──> Go's runtime and standard library, patched (package overlay)
//	                │ host calls
//	              Guest ── files ──> env.FS        descriptors, positions, mapped memory
//	                    ── ports ──> env.Network   byte streams over messages
//	                    ── clocks, chance, output
//
// Package native runs its code where it can, and wazero elsewhere.
//
// The program is one task. It runs until all of its goroutines wait; then the task parks until a socket, a sync or a timer
// of the program is ready. What the program's own runtime draws (the next goroutine, the case of a select, the order of a map)
// follows from a seed that it gets once, when it starts, together with its Machine.
//
// Fault model: that of the env.Env on which it runs. A program that dies leaves what it wrote to its files; one that is
// killed leaves no connection and no memory behind. The runtime counts a little virtual time for computation. Each host call is charged as a
// message, so that a slow processor slows the program down.
package guest
