package main

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"simulacrum/internal/base/fsmodel/trial"
)

// This file runs inside the virtual machine.

const (
	device     = "/dev/vda"
	mountPoint = "/mnt"
	programDir = mountPoint + "/program"
)

// serveHost answers the commands on the console. An error ends the machine.
func serveHost() error {
	if err := prepareMachine(); err != nil {
		return err
	}
	answer, err := whileMounted(describeKernel)
	for commands := bufio.NewScanner(os.Stdin); err == nil; {
		fmt.Println(answerPrefix, answer)
		switch {
		case !commands.Scan():
			return commands.Err()
		case commands.Text() == listCommand:
			answer, err = whileMounted(listFiles)
		default:
			answer, err = whileMounted(func() (string, error) { return "", runProgram(commands.Text()) })
		}
	}
	return err
}

func prepareMachine() error {
	err := errors.Join(os.Mkdir(mountPoint, 0o755), os.Mkdir("/proc", 0o755),
		unix.Mount("dev", "/dev", "devtmpfs", 0, ""), unix.Mount("proc", "/proc", "proc", 0, ""))
	for _, module := range modules {
		files, _ := filepath.Glob("/" + module + ".ko*")
		for _, name := range files {
			flags := 0
			if filepath.Ext(name) != ".ko" {
				flags = unix.MODULE_INIT_COMPRESSED_FILE
			}
			fd, openErr := unix.Open(name, unix.O_RDONLY, 0)
			err = errors.Join(err, openErr, unix.FinitModule(fd, "", flags))
		}
	}
	return err
}

// whileMounted mounts the disk for one call. Linux drops a device's cache when its last user is gone,
// so the host can replace the content between two calls.
func whileMounted(call func() (string, error)) (string, error) {
	if err := unix.Mount(device, mountPoint, "ext4", 0, ""); err != nil {
		return "", fmt.Errorf("mount: %w", err)
	}
	answer, err := call()
	return answer, errors.Join(err, unix.Unmount(mountPoint, 0))
}

func describeKernel() (string, error) {
	version, versionErr := os.ReadFile("/proc/sys/kernel/version")
	options, err := os.ReadFile("/proc/fs/ext4/vda/options")
	return strings.Join(strings.Fields(string(version)+string(options)), " "), errors.Join(versionErr, err)
}

func listFiles() (string, error) {
	var listing trial.Listing
	root := os.DirFS(programDir)
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if entry.IsDir() {
			listing.AddDir(name)
			return nil
		}
		content, err := fs.ReadFile(root, name)
		listing.AddFile(name, content)
		return err
	})
	return listing.String(), err
}

// runProgram executes a program, and marks its start, its syncs and its end in the disk's log.
func runProgram(text string) error {
	p, err := trial.ParseProgram(text)
	err = errors.Join(err, os.Mkdir(programDir, 0o755))
	for _, s := range p.Setup {
		err = errors.Join(err, execute(s))
	}
	unix.Sync()
	// The last writes of sync may follow its flush.
	err = errors.Join(err, withFile(device, unix.O_RDONLY, unix.Fsync), mark(0))
	for i, s := range p.Steps {
		err = errors.Join(err, execute(s))
		if s.IsSync() {
			err = errors.Join(err, mark(byte(i+1)))
		}
	}
	return errors.Join(err, mark(endMark))
}

// mark writes a number to the disk, without a flush.
func mark(number byte) error {
	aligned, err := unix.Mmap(-1, 0, blockSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return err
	}
	aligned[0] = number
	return errors.Join(writeAt(device, unix.O_DIRECT, aligned, markOffset), unix.Munmap(aligned))
}

func withFile(name string, flags int, call func(fd int) error) error {
	fd, err := unix.Open(name, flags, 0o644)
	if err != nil {
		return fmt.Errorf("open %s: %w", name, err)
	}
	return errors.Join(call(fd), unix.Close(fd))
}

func writeAt(name string, flags int, data []byte, offset int64) error {
	return withFile(name, unix.O_WRONLY|flags, func(fd int) error {
		_, err := unix.Pwrite(fd, data, offset)
		return err
	})
}

func execute(s trial.Step) error {
	name, newName := filepath.Join(programDir, s.Name), filepath.Join(programDir, s.NewName)
	switch s.Verb {
	case "create":
		return os.WriteFile(name, nil, 0o644)
	case "mkdir":
		return os.Mkdir(name, 0o755)
	case "remove":
		return os.Remove(name)
	case "rename":
		return os.Rename(name, newName)
	case "link":
		return os.Link(name, newName)
	case "truncate":
		return os.Truncate(name, s.Offset)
	case "write":
		return writeAt(name, 0, s.Data(), s.Offset)
	case "osync":
		return writeAt(name, unix.O_SYNC, s.Data(), s.Offset)
	case "fsync":
		return withFile(name, unix.O_RDONLY, unix.Fsync)
	case "fdatasync":
		return withFile(name, unix.O_RDONLY, unix.Fdatasync)
	case "writeback":
		return withFile(name, unix.O_RDONLY, func(fd int) error { return unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE) })
	case "commit":
		const other = mountPoint + "/other"
		return errors.Join(os.RemoveAll(other), withFile(other, unix.O_CREAT|unix.O_WRONLY, unix.Fsync))
	}
	return withFile(name, unix.O_RDWR, func(fd int) error { return executeMapped(fd, s) })
}

// executeMapped executes a store or an msync.
func executeMapped(fd int, s trial.Step) error {
	memory, err := unix.Mmap(fd, 0, int(s.Offset+s.Length), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	if s.IsSync() {
		err = unix.Msync(memory[s.Offset:], unix.MS_SYNC)
	} else {
		copy(memory[s.Offset:], s.Data())
	}
	return errors.Join(err, unix.Munmap(memory))
}
