package spec

import (
	"testing"

	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

func TestRegionReplacesHardwareKeyByKey(t *testing.T) {
	s := &Scenario{Topology: Topology{Regions: []Region{{Name: "a"}, {Name: "b"}}}}
	if s.HardwareByRegion() != nil {
		t.Error("a scenario without [hardware] has some")
	}
	s.Hardware = &Hardware{Machine: "small", Cores: 3, Speed: Whole / 2}
	s.Topology.Regions[1].Hardware = &Hardware{Machine: "large", Memory: 1 << 30, Disk: "ssd"}
	a, b := s.HardwareByRegion()["a"], s.HardwareByRegion()["b"]
	if a.Cores != 3 || a.Memory != 8<<30 || a.Disk != nil {
		t.Errorf("region a: %+v", a)
	}
	if b.Cores != 16 || b.Memory != 1<<30 || b.Bandwidth != 2<<30 || *b.Disk != disk.SSD() {
		t.Errorf("region b: %+v", b)
	}
	for c := range env.Classes() {
		if want := 2 * sim.MeasuredPriceTable().Price(c); want == 0 || b.PriceTable.Price(c) != want {
			t.Errorf("class %d costs %d at half speed, want %d", c, b.PriceTable.Price(c), want)
		}
	}
}

func TestSyncScalesTheDiskProfile(t *testing.T) {
	ssd := disk.SSD()
	s := &Scenario{Topology: Topology{Regions: []Region{{Name: "a"}}}, Hardware: &Hardware{Disk: "ssd", Sync: Duration(2 * ssd.Sync), Shared: true}}
	if h := s.HardwareByRegion()["a"]; !h.Shared || h.Disk.Sync != 2*ssd.Sync || h.Disk.SyncP99 != 2*ssd.SyncP99 {
		t.Errorf("got %+v with the disk %+v", h, h.Disk)
	}
}
