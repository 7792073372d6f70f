package layertest

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/db/storage"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

type diskEnv struct {
	*sim.Proc
	env.Network
	fs vfs.FS
}

func (e *diskEnv) FS() vfs.FS { return e.fs }

func TestEngineUsesEveryRead(t *testing.T) {
	source, err := os.ReadFile("enginereads.go")
	if err != nil {
		t.Fatal(err)
	}
	for method := range reflect.TypeFor[storage.Reader]().Methods() {
		if !strings.Contains(string(source), " r."+method.Name+"(") {
			t.Errorf("Reader.%s is not compared with the model", method.Name)
		}
	}
}

func TestEngineNoticesLostCommits(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	m, x := s.Machine("n1", sim.MachineConfig{}), &Engine{}
	runOn := func(d *disk.Disk) (err error) {
		p := m.Start("test")
		e := &diskEnv{Proc: p, fs: d.Mount(p)}
		task := p.Go("test", func(task env.Task) {
			for i := 0; i < 5 && err == nil; i++ {
				_, err = x.Round(task, e, s.Rand("test"))
			}
		})
		for !task.Done() && s.Step() {
		}
		m.Kill("test")
		d.PowerLoss()
		return err
	}
	d := disk.New(s, "n1", disk.Config{})
	if err := runOn(d); err != nil {
		t.Fatal(err)
	}
	backup := d.Clone(s, "backup")
	if err := runOn(d); err != nil {
		t.Fatal(err)
	}
	if err := runOn(backup); err == nil || !strings.Contains(err.Error(), "neither its last durable commit") {
		t.Errorf("an old copy of the store passed with %v", err)
	}
}
