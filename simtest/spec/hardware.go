package spec

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/world"
)

// Hardware describes the machines of nodes. A key that is omitted comes from the machine type.
// The hardware of a region replaces that of the scenario key by key.
type Hardware struct {
	Machine   string  `toml:"machine,omitempty" effect:"limit"` // see machineTypes; omitted: "medium"
	Cores     int     `toml:"cores,omitzero" effect:"limit"`
	Memory    Bytes   `toml:"memory,omitzero" effect:"limit"`
	Disk      string  `toml:"disk,omitempty" effect:"program"`   // latency profile; omitted: that of [disk]
	Bandwidth Bytes   `toml:"bandwidth,omitzero" effect:"limit"` // per second, of each link
	Speed     Percent `toml:"speed,omitzero" effect:"program"`   // of a core, relative to sim.MeasuredPriceTable
	// Sync replaces the median time of a sync in the disk's profile.
	Sync Duration `toml:"sync,omitzero" effect:"program"`
	// Shared puts all nodes on one core, as processes of one machine. -real does the same.
	Shared bool `toml:"shared,omitempty"`
}

// IsShared reports whether h is not nil and has Shared set.
func (h *Hardware) IsShared() bool { return h != nil && h.Shared }

// machineTypes returns the named machine types.
func machineTypes() []Hardware {
	return []Hardware{
		{Machine: "small", Cores: 2, Memory: 8 << 30, Bandwidth: 128 << 20},
		{Machine: "medium", Cores: 4, Memory: 16 << 30, Bandwidth: 1 << 30},
		{Machine: "large", Cores: 16, Memory: 64 << 30, Bandwidth: 2 << 30},
		{Machine: "xlarge", Cores: 64, Memory: 256 << 30, Bandwidth: 4 << 30},
	}
}

func machineType(name string) (Hardware, bool) {
	all := machineTypes()
	i := slices.IndexFunc(all, func(h Hardware) bool { return h.Machine == name })
	if i < 0 {
		return Hardware{}, false
	}
	return all[i], true
}

// Limits of [hardware].
const (
	maxCores     = 256
	minMemory    = Bytes(1 << 20)
	minBandwidth = Bytes(64 << 10)
	minSpeed     = Whole / 1000
	maxSpeed     = 100 * Whole
	maxSync      = Duration(time.Second)
)

// overlay returns h with the keys that top sets. A machine type in top sets all keys of that type.
func (h Hardware) overlay(top *Hardware) Hardware {
	if top == nil {
		return h
	}
	named, _ := machineType(top.Machine)
	return Hardware{
		Cores: cmp.Or(top.Cores, named.Cores, h.Cores), Memory: cmp.Or(top.Memory, named.Memory, h.Memory),
		Bandwidth: cmp.Or(top.Bandwidth, named.Bandwidth, h.Bandwidth),
		Disk:      cmp.Or(top.Disk, h.Disk), Speed: cmp.Or(top.Speed, h.Speed), Sync: cmp.Or(top.Sync, h.Sync),
	}
}

// HardwareByRegion returns the hardware of the nodes by region, or nil if the scenario does not
// describe any.
func (s *Scenario) HardwareByRegion() map[string]world.NodeHardware {
	if s.Hardware == nil && !slices.ContainsFunc(s.Topology.Regions, func(r Region) bool { return r.Hardware != nil }) {
		return nil
	}
	common := Hardware{Speed: Whole}.overlay(&Hardware{Machine: "medium"}).overlay(s.Hardware)
	all := map[string]world.NodeHardware{}
	for _, r := range s.Topology.Regions {
		h := common.overlay(r.Hardware)
		prices := sim.MeasuredPriceTable()
		for class := range env.Classes() {
			prices.SetPrice(class, prices.Price(class)*int64(Whole)/int64(h.Speed))
		}
		node := world.NodeHardware{Cores: h.Cores, Memory: int64(h.Memory), Bandwidth: int64(h.Bandwidth), PriceTable: prices, Shared: s.Hardware.IsShared()}
		if profile, ok := diskProfile(h.Disk); ok {
			node.Disk = &profile
		}
		if h.Sync > 0 {
			p, _ := diskProfile(cmp.Or(h.Disk, s.Disk.Profile, "nvme"))
			p.Sync, p.SyncP99 = time.Duration(h.Sync), time.Duration(h.Sync)*p.SyncP99/p.Sync
			node.Disk = &p
		}
		all[r.Name] = node
	}
	return all
}

var errSharedCores = errors.New("with shared = true all nodes run on one core: remove cores")

func (s *Scenario) validateHardware() (toml.Key, error) {
	if key, err := s.Hardware.validate(); err != nil {
		return toml.Key{"hardware", key}, err
	}
	for i, r := range s.Topology.Regions {
		key, err := r.Hardware.validate()
		if r.Hardware.IsShared() {
			key, err = "shared", errors.New("shared concerns all nodes: move it to [hardware]")
		} else if s.Hardware.IsShared() && r.Hardware != nil && r.Hardware.Cores > 1 {
			key, err = "cores", errSharedCores
		}
		if err != nil {
			return toml.Key{"topology", "region", Element(i), "hardware", key}, err
		}
	}
	return nil, nil
}

func (h *Hardware) validate() (key string, err error) {
	if h == nil {
		return "", nil
	}
	_, knownMachine := machineType(h.Machine)
	_, knownDisk := diskProfile(h.Disk)
	switch {
	case h.Machine != "" && !knownMachine:
		var names []string
		for _, t := range machineTypes() {
			names = append(names, t.Machine)
		}
		return "machine", fmt.Errorf("unknown machine type %q: use one of %s", h.Machine, strings.Join(names, ", "))
	case h.Cores < 0 || h.Cores > maxCores:
		return "cores", fmt.Errorf("cores = %d: use 1 to %d", h.Cores, maxCores)
	case h.Memory != 0 && h.Memory < minMemory:
		return "memory", fmt.Errorf("memory = %q: use at least %q", h.Memory, minMemory)
	case h.Disk != "" && !knownDisk:
		return "disk", fmt.Errorf("unknown disk profile %q: use nvme, ssd or spinning", h.Disk)
	case h.Bandwidth != 0 && h.Bandwidth < minBandwidth:
		return "bandwidth", fmt.Errorf("bandwidth = %q: use at least %q per second", h.Bandwidth, minBandwidth)
	case h.Shared && h.Cores > 1:
		return "cores", errSharedCores
	case h.Sync < 0 || h.Sync > maxSync:
		return "sync", fmt.Errorf("sync = %q: use up to %q", h.Sync, maxSync)
	case h.Speed != 0 && (h.Speed < minSpeed || h.Speed > maxSpeed):
		return "speed", fmt.Errorf("speed = %q: use %q to %q", h.Speed, minSpeed, maxSpeed)
	}
	return "", nil
}
