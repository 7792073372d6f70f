package cputime

import (
	"os/exec"
	"syscall"
	"testing"
	"time"
)

func TestMeterIgnoresSuspendedProcess(t *testing.T) {
	busy := exec.Command("sh", "-c", "while :; do :; done")
	if err := busy.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = busy.Process.Kill(), busy.Wait() }()
	m := NewMeter(busy.Process.Pid)
	m.Advanced()
	for deadline := time.Now().Add(time.Minute); !m.Advanced(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("a busy loop used no processor time")
		}
	}
	var status syscall.WaitStatus
	if err := busy.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	if _, err := syscall.Wait4(busy.Process.Pid, &status, syscall.WUNTRACED, nil); err != nil {
		t.Fatal(err)
	}
	time.Sleep(50 * time.Millisecond)
	m.Advanced()
	time.Sleep(200 * time.Millisecond)
	if m.Advanced() {
		t.Error("a stopped process used processor time")
	}
}
