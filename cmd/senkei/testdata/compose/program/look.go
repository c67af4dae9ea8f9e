package main

import (
	"context"
	"fmt"
	"io/fs"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// prepare is an init job. It overwrites the files that its arguments name.
func prepare() {
	for _, path := range os.Args[2:] {
		check(os.WriteFile(path, []byte("prepared"), 0o644))
	}
}

// look prints everything that a program can see of its container. Then it serves an empty store, on the ports that
// Senkei's agent would take by default.
func look() {
	groups, err := os.Getgroups()
	check(err)
	folder, err := os.Getwd()
	check(err)
	fmt.Println("arguments", os.Args)
	fmt.Println("user", os.Getuid(), os.Getgid(), groups, "folder", folder, "first process", os.Getpid() == 1)
	for _, variable := range slices.Sorted(slices.Values(os.Environ())) {
		fmt.Println("variable", variable)
	}
	printLines("/proc/self/status", "Cap", "NoNewPrivs", "Seccomp:", "Umask")
	printLines("/proc/self/limits", "Max")
	for _, name := range []string{"kernel/hostname", "kernel/domainname", "kernel/msgmax", "net/core/somaxconn"} {
		printLines("/proc/sys/"+name, "")
	}
	printMounts()
	printFiles()
	for _, name := range strings.Fields(os.Getenv("NAMES")) {
		fmt.Println("name", name, servicesAt(name))
	}
	fmt.Println("end of view")

	go func() { log.Fatal(http.ListenAndServe(":7071", nil)) }()
	go func() { log.Fatal(http.ListenAndServe(":7070", nil)) }() // no file lists this port
	log.Fatal(http.ListenAndServe(":7080", nil))
}

func printLines(path string, prefixes ...string) {
	text, err := os.ReadFile(path)
	check(err)
	for line := range strings.Lines(string(text)) {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(line, prefix) }) {
			fmt.Print(path, " ", line)
		}
	}
}

// printMounts prints the options of each tmpfs. Other mounts show in the files that they hold.
func printMounts() {
	text, err := os.ReadFile("/proc/self/mounts")
	check(err)
	var mounts []string
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if fields[1] == "/dev/shm" || strings.HasPrefix(fields[1], "/memory") {
			mounts = append(mounts, "mount "+strings.Join(fields[1:4], " "))
		}
	}
	slices.Sort(mounts)
	fmt.Println(strings.Join(mounts, "\n"))
}

func printFiles() {
	const writable = 2 // W_OK
	check(filepath.Walk("/", func(path string, info fs.FileInfo, err error) error {
		if slices.Contains([]string{"/proc", "/sys", "/dev"}, path) {
			return fs.SkipDir
		}
		if info == nil {
			fmt.Println("file", err)
			return nil
		}
		content, _ := os.Readlink(path)
		if info.Mode().IsRegular() && info.Size() < 1000 && path != "/etc/hosts" { // that holds the container's address
			text, _ := os.ReadFile(path)
			content = string(text)
		}
		owner := info.Sys().(*syscall.Stat_t)
		fmt.Printf("file %s %v %d:%d write: %v %q\n",
			path, info.Mode(), owner.Uid, owner.Gid, syscall.Access(path, writable), content)
		return nil
	}))
}

// servicesAt returns the services to which a name resolves. For any other address, it returns the address.
func servicesAt(name string) []string {
	var found []string
	for _, address := range lookUp(name) {
		for _, service := range strings.Fields(os.Getenv("SERVICES")) {
			if slices.Contains(lookUp(service), address) {
				address = service
			}
		}
		found = append(found, address)
	}
	slices.Sort(found)
	return found
}

func lookUp(name string) []string {
	ips, err := net.DefaultResolver.LookupIP(context.Background(), "ip4", name)
	check(err)
	var addresses []string
	for _, ip := range ips {
		addresses = append(addresses, ip.String())
	}
	return addresses
}
