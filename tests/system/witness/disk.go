package main

import (
	"os"
	"os/exec"

	"golang.org/x/sys/unix"
)

// A disk is an ext4 file system that can lose power. It is mounted at this path.
type disk string

// EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH, from linux/ext4.h: nothing more reaches the device, not even the journal.
const (
	shutdownRequest = 0x8004587d
	withoutFlush    = 2
)

func run(words ...string) {
	if output, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		fail("%v: %s", words, output)
	}
}

func newDisk(path string) disk {
	must(0, os.Mkdir(path, 0o755))
	run("mkfs.ext4", "-q", path+".img", "400M")
	run("mount", "-o", "loop", path+".img", path)
	return disk(path)
}

// losePower drops everything that was not synced. The file "unsynced" is there to prove it.
func (d disk) losePower() {
	must(0, os.WriteFile(string(d)+"/unsynced", []byte("lost"), 0o644))
	root := must(os.Open(string(d)))
	defer root.Close()
	must(0, unix.IoctlSetPointerInt(int(root.Fd()), shutdownRequest, withoutFlush))
}

// regainPower replays the journal. No process may use the disk.
func (d disk) regainPower() {
	run("umount", string(d))
	run("mount", "-o", "loop", string(d)+".img", string(d))
	if text, _ := os.ReadFile(string(d) + "/unsynced"); string(text) == "lost" {
		fail("%s has kept unsynced data", d)
	}
}
