package api

import (
	"crypto/rand"

	"senkei/node/replica"
)

// A session numbers a client's commands, so that the store can distinguish a retry from a new command (Raft
// thesis §6.3). A client does not register its session. It opens one simply by sending a command with
// sequence number 1. If the first command that the store sees from a client has any other number, the store
// rejects it.
type session struct {
	client string
	seq    uint64 // sequence number of the next command
	known  bool   // a command was answered, so the store knows the client
}

func newSession() session { return session{client: rand.Text(), seq: 1} }

// advance prepares the session for the next command. err is the final error of the previous command after all retries,
// or nil if that command succeeded.
func (s *session) advance(err *Error) {
	switch {
	case err == nil || isStoreResult(err.Code):
		// The store executed the command, which uses up the sequence number even if the command failed.
		s.seq++
		s.known = true
	case err.Code == replica.SessionExpired:
		*s = newSession()
	case err.Definite:
		// The command certainly had no effect, so its sequence number is still unused. Leave s.seq as it is for
		// the next command.
	case s.known:
		// The command is in doubt and may still be applied, so the next command needs a new number.
		s.seq++
	default:
		// The session's first command, which has sequence number 1, may or may not have been applied. If it was,
		// the store would mistake another command with number 1 for a retry. If it was not, the store does not
		// know the session, and would reject number 2. No number is safe for the next command, so start a new
		// session.
		*s = newSession()
	}
}
