package main

import (
	"os"

	"golang.org/x/sys/unix"
)

// save changes the first byte of the file at path, and syncs it as clustertest.Save describes.
func save(path, how string) error {
	flags := os.O_RDWR
	if how == "dsync" {
		flags |= unix.O_DSYNC
	}
	file, err := os.OpenFile(path, flags, 0)
	if err != nil {
		return err
	}
	defer file.Close()

	if how == "msync" {
		return saveMapped(file)
	}
	if _, err := file.WriteString("1"); err != nil {
		return err
	}
	return file.Sync()
}

func saveMapped(file *os.File) error {
	page, err := unix.Mmap(int(file.Fd()), 0, 1, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	defer unix.Munmap(page)

	page[0] = '1'
	return unix.Msync(page, unix.MS_SYNC)
}
