package main

import (
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"time"

	"simulacrum/internal/base/fsmodel/trial"
)

// slowWrite is the latency of file data in each program's second run. It lets a commit of the journal
// overtake the data even on an emulated processor, unless the file system waits.
const slowWrite = 150 * time.Millisecond

func main() {
	log.SetFlags(0)
	if os.Getpid() == 1 && os.Args[0] == "/init" {
		log.Fatal(serveHost())
	}
	kernel := flag.String("kernel", "", "the folder of an unpacked Debian package linux-image-*-cloud-amd64")
	random := flag.Int("random", 0, "add so many random programs")
	seed := flag.Uint64("seed", 1, "of the random programs")
	flag.Parse()
	if *kernel == "" || flag.NArg() != 1 || *random < 0 {
		log.Fatal("usage: powercut -kernel DIR [-random N] [-seed N] FILE")
	}
	if err := run(*kernel, flag.Arg(0), *random, rand.New(rand.NewPCG(*seed, 0))); err != nil {
		log.Fatal("powercut: ", err)
	}
}

func run(kernel, file string, random int, r *rand.Rand) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	for range random {
		text = fmt.Appendln(text, randomProgram(r))
	}
	programs, err := trial.Parse(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	m := &machine{}
	defer m.close()
	if err := m.boot(kernel); err != nil {
		return err
	}
	var output []byte
	known, states := 0, 0
	for _, p := range programs {
		known += len(p.States)
		for _, latency := range []time.Duration{0, slowWrite} {
			if err := m.measure(&p, latency); err != nil {
				return fmt.Errorf("%s: %w", p.Text, err)
			}
		}
		states += len(p.States)
		output = append(output, p.String()...)
	}
	fmt.Printf("%d programs, %d mounted images, %d states, of which %d are new\n", len(programs), m.mounts, states, states-known)
	return os.WriteFile(file, output, 0o666)
}

// measure runs a program, and adds the states that a power loss could have left.
func (m *machine) measure(p *trial.Program, latency time.Duration) error {
	m.disk.reset(m.empty, nil, latency)
	if _, err := m.ask(p.Text); err != nil {
		return err
	}
	listings := map[string]string{} // by the numbers of the surviving writes
	requests := m.disk.requests()
	for _, cut := range powerCuts(requests) {
		key := fmt.Sprint(cut.survivors)
		if _, known := listings[key]; !known {
			var writes []request
			for _, i := range cut.survivors {
				writes = append(writes, requests[i])
			}
			m.disk.reset(m.empty, writes, 0)
			files, err := m.ask(listCommand)
			if err != nil {
				return err
			}
			listings[key] = files
			m.mounts++
		}
		p.Add(trial.State{Synced: cut.synced, Files: listings[key]})
	}
	return nil
}

// randomProgram returns a program whose steps all succeed. Its writes are short and near the start or
// the end of a page, so that a test can enumerate the models' states.
func randomProgram(r *rand.Rand) string {
	const steps, length = 6, 150
	names := []string{"f", "g", "d/h"}
	sizes := map[string]int{"f": 4000, "g": 100}
	text := "mkdir d; create f; write f 0 4000; create g; write g 0 100 |"
	for range steps {
		i := r.IntN(len(names))
		name, other := names[i], names[(i+1+r.IntN(2))%len(names)]
		size, exists := sizes[name]
		verbs := []string{"write", "write", "write", "osync", "truncate", "rename", "rename", "remove", "fsync", "fdatasync", "writeback", "commit"}
		verb := verbs[r.IntN(len(verbs))]
		step := verb + " " + name
		switch {
		case !exists:
			step = "create " + name
			sizes[name] = 0
		case verb == "write" || verb == "osync":
			offset := []int{0, size, size}[r.IntN(3)]
			step += fmt.Sprint(" ", offset, length)
			sizes[name] = max(size, offset+length)
		case verb == "truncate":
			sizes[name] = max(0, size+[]int{-length, length}[r.IntN(2)])
			step += fmt.Sprint(" ", sizes[name])
		case verb == "rename":
			step += " " + other
			sizes[other] = size
			delete(sizes, name)
		case verb == "remove":
			delete(sizes, name)
		case verb == "commit":
			step = verb
		}
		text += " " + step + ";"
	}
	return text + []string{" commit", " fsync .", " fsync d"}[r.IntN(3)]
}
