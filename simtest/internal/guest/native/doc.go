// Package native translates the WebAssembly that Go's linker writes to amd64 machine code, and runs it on Linux.
//
// A general engine compiles such a module badly. Go turns every jump into a pass through one branch table, keeps each
// variable in linear memory, and wazero adds a bounds check to each access. Package native jumps directly, and reserves
// all the address space that an access can reach in place of the checks.
//
//	module.go   sections of the module
//	decode.go   a function's body becomes a flat list of instructions with labels
//	flow.go     direct jumps, the stack pointer in a register, live variables
//	simplify.go cheaper sequences of instructions
//	emit.go     frames; calls.go, branches.go, stackpointer.go, operands.go, integer.go, float.go and access.go emit the rest
//	link.go     all functions in one piece of executable memory
//	instance.go one run: its memory, its stack, and the calls that leave the machine code
//
// It differs from the specification in three ways. A load or store beyond the memory's current size does not trap: it
// reaches zeroed pages of the same instance. An access relative to the stack pointer may reach them too,
// where the stack wraps around at address 0. And it does not check the types of operands: a module with wrong types
// computes nonsense inside its own memory. Compile refuses what Go's linker does not write, such as vectors or a second
// table; the caller then uses a general engine.
package native
