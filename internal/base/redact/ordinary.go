package redact

import (
	"slices"
	"strings"

	"senkei/internal/base/logline"
)

// This file handles ordinary secrets, such as the passwords "1" and "postgres". They also occur in unrelated text, which
// masking would garble, and from whose gaps anybody could tell the secret. So they are masked only where they are
// labelled as a credential.

// commonWords are frequent in stores' output. Among them are the words by which Senkei recognizes a crash or a shortage
// in a log, and on which verdicts therefore rest.
const commonWords = `aborted address administrator already assertionerror assertionfailederror backtrace caused client
	cluster commit connection crashed database deadlock default device dumped exception failed failure fatal fault files
	follower goroutine guest illegal instruction killed leader localhost mariadb memory mysql nats node operator
	outofmemoryerror panicked password postgresql raft read recent redis refused replica root running runtime sanitizer secret
	segmentation senkei server signal snapshot space stack store terminated test thread timeout token traceback uncaught
	unhandled user value warning write`

// isOrdinary reports whether secret is very short, a small number, or a part of a common word or of a public text.
func isOrdinary(secret string, public []string) bool {
	const distinctiveDigitsMin = 6

	secret = strings.ToLower(strings.TrimSpace(secret))
	isSmallNumber := len(secret) < distinctiveDigitsMin && strings.Trim(secret, "0123456789") == ""
	holdsSecret := func(text string) bool { return strings.Contains(strings.ToLower(text), secret) }
	return len(secret) < MinFragment || isSmallNumber || slices.ContainsFunc(strings.Fields(commonWords), holdsSecret) ||
		slices.ContainsFunc(public, holdsSecret)
}

// mayFollowLabel is a quick test that holds wherever [isLabelled] does. A colour code ends in the letter m.
func mayFollowLabel(before string) bool {
	return before != "" && (!isAlphanumeric(before[len(before)-1]) || strings.HasSuffix(before, "m"))
}

// isLabelled reports whether the text between before and after is a whole value that is presented as a credential, as in
// password=1, "token": "1", [--password, 1] and redis://user:1@host. mask has the name of the secret.
func isLabelled(mask, before, after string) bool {
	const labelBytesMax = 96

	if after != "" && isAlphanumeric(after[0]) {
		return false
	}
	before = before[max(0, len(before)-labelBytesMax):]
	if strings.Contains(before, "\x1b") {
		before = logline.Plain(before)
	}
	if strings.HasSuffix(before, ":") && strings.HasPrefix(after, "@") {
		return true
	}

	label := strings.TrimRight(before, " \t\r\n\\\"'=:>,-")
	between := before[len(label):]
	start := len(label)
	for start > 0 && (isAlphanumeric(label[start-1]) || strings.IndexByte("_-.", label[start-1]) >= 0) {
		start--
	}
	name := label[start:]

	// A comma or a new line ends a setting, unless it separates the words of a command.
	isFlag := strings.HasPrefix(name, "-")
	if between == "" || strings.ContainsAny(between, ",-\n") && !isFlag {
		return false
	}

	// Stores also number their fencing tokens, and log "token 1" or "token=1". That is no place for a password.
	if strings.HasSuffix(strings.ToLower(name), "token") {
		isPassword := strings.Contains(mask, "PASS") || strings.Contains(mask, "PW")
		isProse := between == " " && !isFlag
		if isPassword || isProse {
			return false
		}
	}
	return classify(name) == credentialName || name == "AUTH"
}

func isAlphanumeric(b byte) bool { return 'a' <= lower(b) && lower(b) <= 'z' || '0' <= b && b <= '9' }
