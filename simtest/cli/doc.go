// Package cli is the command line of runs and sweeps for any system under test. simulate uses it
// for the database and for guest programs, and simtest.Main uses it for other systems.
package cli
