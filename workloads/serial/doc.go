// Package serial is the public entry to the serial-replay oracle.
// The code and its documentation are in workloads/internal/sqlgen/serial.
package serial
