package world

import (
	"fmt"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim/disk"
)

// Disks returns the disks of the machine in order. A client has none.
func (m *Machine) Disks() []*disk.Disk {
	if m.Disk == nil {
		return nil
	}
	return append([]*disk.Disk{m.Disk}, m.moreDisks...)
}

// ReplaceDisk replaces all disks of the machine with empty ones. The name selects their random streams.
func (m *Machine) ReplaceDisk(name string) {
	m.Disk, m.moreDisks = disk.New(m.owner.sim, name, m.diskConfig), nil
	for n := 2; n <= m.Place.Disks; n++ {
		m.moreDisks = append(m.moreDisks, disk.New(m.owner.sim, fmt.Sprintf("%s.%d", name, n), m.diskConfig))
	}
}

// Disk implements nemesis.Target.
func (ms *Machines) Disk(node string, f nemesis.DiskFault) nemesis.Effect {
	var all effects
	for i, d := range ms.Machine(node).Disks() {
		if f.Disk == 0 || f.Disk == i+1 {
			all = append(all, inject(d, f))
		}
	}
	return all
}

func inject(d *disk.Disk, f nemesis.DiskFault) *disk.Effect {
	atRate := disk.Trigger{PerMillion: f.Rate}
	switch f.Kind {
	case nemesis.DiskSlow:
		return d.Slow(f.Factor)
	case nemesis.DiskStall:
		return d.Stall()
	case nemesis.DiskFull:
		return d.Full(0)
	case nemesis.DiskRot:
		return d.BitRot("*", int(f.Sectors))
	case nemesis.DiskWriteError:
		return d.WriteError(atRate)
	case nemesis.DiskReadError:
		return d.ReadError(atRate)
	case nemesis.DiskLostWrite:
		return d.LostWrite(atRate)
	case nemesis.DiskMisdirectedWrite:
		return d.MisdirectedWrite(atRate)
	case nemesis.DiskMisdirectedRead:
		return d.MisdirectedRead(atRate)
	case nemesis.DiskUnreadable:
		return d.UnreadableSectors("*", int(f.Sectors))
	default:
		return d.SyncError(atRate)
	}
}

// effects is one fault on several disks.
type effects []*disk.Effect

// Heal implements nemesis.Effect.
func (all effects) Heal() {
	for _, e := range all {
		e.Heal()
	}
}

// LongestDelay implements nemesis.Delayer. A sync may have to wait for the one before it.
func (all effects) LongestDelay() (longest time.Duration) {
	for _, e := range all {
		longest = max(longest, 2*e.LongestDelay())
	}
	return longest
}

// Count implements nemesis.Effect.
func (all effects) Count() (n int64) {
	for _, e := range all {
		n += e.Count()
	}
	return n
}
