// Code generated for a test. DO NOT EDIT.

package main

func serve() {
	for {
		handle() // generated
	}
}
