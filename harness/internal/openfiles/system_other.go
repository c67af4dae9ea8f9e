//go:build !unix

package openfiles

import "net"

func systemLimit() uint64 { return limitMax }

func descriptor(net.Conn) int { return 0 }
