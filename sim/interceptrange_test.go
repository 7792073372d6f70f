package sim

import "testing"

func TestInterceptionOfOneRange(t *testing.T) {
	s := New(Config{Seed: 1})
	defer s.Close()
	m := s.Machine("n1", MachineConfig{})
	p := m.Start("test")
	m.Intercept("append", false).OnlyRange(2)
	for id := range int64(4) {
		if p.SetRange(id); p.Intercepts("append") != (id == 2) {
			t.Errorf("range %d is intercepted: %v", id, id != 2)
		}
	}
}
