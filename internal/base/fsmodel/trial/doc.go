// Package trial holds small programs of file calls, with the states that power losses left under them
// on a real ext4. The command internal/tools/powercut measures the states, and the tests of package
// crashfs check that the models have them all.
//
// A program is a line of steps with ";" between them. The steps before "|" are its set-up, which is
// durable. Each write has a letter of its own.
//
//	create NAME, mkdir NAME, remove NAME, rename NAME NAME, link NAME NAME, truncate NAME SIZE
//	write NAME OFFSET LENGTH    pwrite
//	osync NAME OFFSET LENGTH    the same with O_SYNC
//	store NAME OFFSET LENGTH    the same through a shared mapping
//	msync NAME OFFSET LENGTH, fsync NAME, fdatasync NAME
//	writeback NAME              starts to write dirty pages, as the kernel may at any time
//	commit                      commits the journal, as its timer or another process may at any time
//
// Each state follows on an indented line. It starts with the number of steps up to the last sync that
// had returned. "f=100a+20_" is a file f of 100 times the letter a and 20 zeros.
package trial
