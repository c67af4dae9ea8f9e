//go:build ignore

package syscall

import (
	"internal/byteorder"
	"internal/sim/abi"
	"slices"
)

// simOption is a socket option and its value. That of SO_LINGER is in seconds, or -1 if it is off. Those of the
// timeouts are in microseconds.
type simOption struct{ level, name, value int }

const (
	simReusePort       = 15 // SO_REUSEPORT
	simUserTimeout     = 18 // TCP_USER_TIMEOUT
	simFastOpen        = 23 // TCP_FASTOPEN
	simUnsentLowWater  = 25 // TCP_NOTSENT_LOWAT
	simBindWithoutPort = 24 // IP_BIND_ADDRESS_NO_PORT
)

// simDefaultOptions lists the options that can be set. Any other fails with ENOPROTOOPT.
var simDefaultOptions = []simOption{
	// The coordinator acts on these.
	{SOL_SOCKET, SO_KEEPALIVE, 0},
	{SOL_SOCKET, SO_REUSEADDR, 0},
	{SOL_SOCKET, simReusePort, 0},
	{SOL_SOCKET, SO_LINGER, -1},
	{SOL_SOCKET, SO_SNDBUF, 208 << 10},
	{SOL_SOCKET, SO_RCVBUF, 208 << 10},
	{SOL_TCP, TCP_KEEPIDLE, 7200},
	{SOL_TCP, TCP_KEEPINTVL, 75},
	{SOL_TCP, TCP_KEEPCNT, 9},
	{SOL_TCP, simUserTimeout, 0},

	// These are only remembered.
	{SOL_TCP, TCP_NODELAY, 0},
	{SOL_TCP, TCP_CORK, 0},
	{SOL_TCP, TCP_QUICKACK, 1},
	{SOL_TCP, TCP_MAXSEG, 1448},
	{SOL_TCP, TCP_SYNCNT, 6},
	{SOL_TCP, TCP_LINGER2, 60},
	{SOL_TCP, TCP_DEFER_ACCEPT, 0},
	{SOL_TCP, simFastOpen, 0},
	{SOL_TCP, simUnsentLowWater, 0},
	{SOL_SOCKET, SO_BROADCAST, 0},
	{SOL_SOCKET, SO_PRIORITY, 0},
	{SOL_SOCKET, SO_RCVTIMEO, 0},
	{SOL_SOCKET, SO_SNDTIMEO, 0},
	{SOL_IP, IP_TOS, 0},
	{SOL_IP, IP_TTL, 64},
	{SOL_IP, IP_MTU_DISCOVER, IP_PMTUDISC_WANT},
	{SOL_IP, IP_PKTINFO, 0},
	{SOL_IP, IP_RECVTOS, 0},
	{SOL_IP, IP_MULTICAST_IF, 0},
	{SOL_IP, IP_MULTICAST_TTL, 1},
	{SOL_IP, IP_MULTICAST_LOOP, 1},
	{SOL_IP, IP_ADD_MEMBERSHIP, 0},
	{SOL_IP, IP_DROP_MEMBERSHIP, 0},
	{SOL_IP, simBindWithoutPort, 0},
}

func simFindOption(options []simOption, level, name int) int {
	return slices.IndexFunc(options, func(o simOption) bool { return o.level == level && o.name == name })
}

// option returns the value of one of simDefaultOptions.
func (s *simSocket) option(level, name int) int {
	if i := simFindOption(s.options, level, name); i >= 0 {
		return s.options[i].value
	}
	return simDefaultOptions[simFindOption(simDefaultOptions, level, name)].value
}

func (s *simSocket) checkOption(level, name int) Errno {
	switch {
	case level != SOL_SOCKET && s.family == AF_UNIX:
		return EOPNOTSUPP
	case level == SOL_TCP && !s.isTCP(), simFindOption(simDefaultOptions, level, name) < 0:
		return ENOPROTOOPT
	}
	return 0
}

func (s *simSocket) setOption(level, name int, data []byte) Errno {
	if errno := s.checkOption(level, name); errno != 0 {
		return errno
	}
	value, ok := simDecodeOption(level, name, data)
	if !ok {
		return EINVAL
	}
	if i := simFindOption(s.options, level, name); i >= 0 {
		s.options[i].value = value
	} else {
		s.options = append(s.options, simOption{level, name, value})
	}
	s.post(abi.SetOption, [3]int64{int64(level), int64(name), int64(value)})
	return 0
}

// simDecodeOption reads the argument of setsockopt, and applies Linux's limits.
func simDecodeOption(level, name int, data []byte) (value int, ok bool) {
	if len(data) < 4 && (level != SOL_IP || len(data) == 0) {
		return 0, false
	}
	var padded [16]byte
	copy(padded[:], data)
	value = int(int32(byteorder.LEUint32(padded[:])))
	type option struct{ level, name int }
	switch (option{level, name}) {
	case option{SOL_SOCKET, SO_LINGER}:
		if value == 0 {
			return -1, len(data) >= SizeofLinger
		}
		return int(byteorder.LEUint32(padded[4:])), len(data) >= SizeofLinger
	case option{SOL_SOCKET, SO_RCVTIMEO}, option{SOL_SOCKET, SO_SNDTIMEO}:
		return value*1e6 + int(byteorder.LEUint64(padded[8:])), len(data) >= len(padded)
	case option{SOL_SOCKET, SO_SNDBUF}, option{SOL_SOCKET, SO_RCVBUF}:
		return 2 * min(max(value, 2304), 4<<20), true // Linux doubles it, to allow for its bookkeeping
	case option{SOL_TCP, TCP_KEEPIDLE}, option{SOL_TCP, TCP_KEEPINTVL}:
		return value, 1 <= value && value <= 32767
	case option{SOL_TCP, TCP_KEEPCNT}:
		return value, 1 <= value && value <= 127
	case option{SOL_TCP, simUserTimeout}:
		return value, value >= 0
	}
	return value, true
}

func (s *simSocket) getOption(level, name int) ([]byte, Errno) {
	if level == SOL_SOCKET {
		switch name {
		case SO_ERROR:
			if s.isTCP() {
				return simInt32s(int(s.takeError())), 0
			}
			pending, _, _ := s.call(abi.SocketError, [3]int64{}, nil)
			return simInt32s(pending), 0
		case SO_TYPE:
			return simInt32s(s.kind), 0
		case SO_DOMAIN:
			return simInt32s(s.family), 0
		case SO_PROTOCOL:
			return simInt32s(simProtocolOf(s.family, s.kind)), 0
		case SO_ACCEPTCONN:
			return simInt32s(simBit(s.listening)), 0
		case SO_PEERCRED:
			pid, _, _ := s.call(abi.PeerName, [3]int64{}, nil)
			return simInt32s(pid, Geteuid(), Getegid()), 0
		case SO_LINGER:
			seconds := s.option(level, name)
			return simInt32s(simBit(seconds >= 0), max(seconds, 0)), 0
		case SO_RCVTIMEO, SO_SNDTIMEO:
			microseconds := s.option(level, name)
			return simInt32s(microseconds/1e6, 0, microseconds%1e6, 0), 0
		}
	}
	if level == SOL_TCP && name == TCP_INFO && s.isTCP() {
		info := make([]byte, SizeofTCPInfo)
		info[0] = s.kernelState()
		return info, 0
	}
	if errno := s.checkOption(level, name); errno != 0 {
		return nil, errno
	}
	return simInt32s(s.option(level, name)), 0
}

// kernelState returns Linux's number for the state of a TCP socket.
func (s *simSocket) kernelState() byte {
	const established, synSent, finWait2, closed, closeWait, listen = 1, 2, 5, 7, 8, 10
	switch {
	case s.listening:
		return listen
	case s.state == simConnecting:
		return synSent
	case s.state != simConnected, s.finished && s.writeShut:
		return closed
	case s.finished:
		return closeWait
	case s.writeShut:
		return finWait2
	}
	return established
}

func simInt32s(values ...int) []byte {
	var data []byte
	for _, v := range values {
		data = byteorder.LEAppendUint32(data, uint32(v))
	}
	return data
}
