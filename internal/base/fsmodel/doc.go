// Package fsmodel defines what the simulated file systems promise about a power loss.
//
// Two engines apply these rules. Package sim/disk draws one outcome for a running machine, and package
// crashfs enumerates the outcomes of a recording. Each rule names its source. "Measured" refers to a
// group of programs in trial/testdata/ext4.txt.
//
// Whatever no rule promises can be lost. In particular, on ext4 with its default options:
//
//   - The size of a file can be durable before its data, which then reads as zeros (measured: appends).
//   - A sector can survive with any content that it has had since its last sync (measured: overwrites).
//   - A rename over a file can be durable before the new data. The option auto_da_alloc starts to write
//     that data, but the journal does not wait for it (measured: a rename over a file).
package fsmodel
