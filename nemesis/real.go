package nemesis

// SimulatedOnly returns "" if signals, a clock offset or a proxy can do the fault to real processes.
// Otherwise it returns what needs the simulator: the fault's kind, or its aim.
func (f Fault) SimulatedOnly() string {
	switch f.Kind {
	case Crash, CleanStop, Pause, DrainNode, AddNode, Partition, Degrade, Reset, ClockStep, ClockOffset, ClockStrobe:
		if f.At.Probe != "" || f.hasRoles() {
			return "aimed at a probe or role"
		}
		return ""
	}
	return f.Kind.String()
}
