// Package hostspeed measures this machine: its round trip on loopback, its syncs and the speed of a
// core. Simulated runs that are compared with real ones get these values as their hardware.
package hostspeed
