package jsonscan

import (
	"bytes"
	"errors"
	"strconv"
)

// Do not change the canonical form of numbers. A history.Value holds its numbers in that form, and stored
// files depend on it.

// IsInteger reports whether text is a JSON integer of at most 18 digits.
func IsInteger[T ~string | []byte](text T) bool {
	const maxDigits = 18
	digits := text
	if len(text) > 0 && text[0] == '-' {
		digits = text[1:]
	}
	if len(digits) == 0 || len(digits) > maxDigits {
		return false
	}
	if digits[0] == '0' && len(text) > 1 { // a leading zero, or -0
		return false
	}
	for i := range len(digits) {
		if digits[i] < '0' || digits[i] > '9' {
			return false
		}
	}
	return true
}

// maxExponent is the largest absolute value that a number's exponent may have. Real data never exceeds it.
const maxExponent = 1_000_000_000

// These limits decide whether a number is written out in full, as in 1000, or in scientific notation, as in 1e30.
const (
	// maxTrailingZeros is the most zeros that a whole number may end with and still be written out in full. With
	// more zeros, we switch to scientific notation. The limit is high enough that every 64-bit integer is written
	// in full.
	maxTrailingZeros = 21
	// maxLeadingZeros is the number of zeros after the decimal point at which we switch to scientific notation. So
	// 0.000001 is written out in full, but 0.0000001 becomes 1e-7.
	maxLeadingZeros = 6
)

// AppendNumber appends the canonical form of a JSON number. Mathematically equal numbers have the
// same form, at any precision: 1, 1.0 and 10e-1 all become "1".
func AppendNumber(to, text []byte) ([]byte, error) {
	if IsInteger(text) {
		return append(to, text...), nil
	}
	rest, negative := bytes.CutPrefix(text, []byte("-"))
	mantissa, exponent := rest, 0
	if i := bytes.IndexAny(rest, "eE"); i >= 0 {
		mantissa = rest[:i]
		n, err := strconv.Atoi(string(rest[i+1:]))
		if err != nil || n > maxExponent || n < -maxExponent {
			if len(bytes.Trim(mantissa, "0.")) > 0 {
				return to, errors.New("a number with an exponent beyond 10^9")
			}
			n = 0
		}
		exponent = n
	}
	whole, fraction, _ := bytes.Cut(mantissa, []byte("."))
	digits := append(append(make([]byte, 0, len(mantissa)), whole...), fraction...)
	point := len(whole) + exponent // the value is 0.digits times 10^point
	significant := bytes.TrimLeft(digits, "0")
	point -= len(digits) - len(significant)
	significant = bytes.TrimRight(significant, "0")
	if len(significant) == 0 {
		return append(to, '0'), nil
	}
	if negative {
		to = append(to, '-')
	}
	return appendDecimal(to, significant, point), nil
}

// appendDecimal appends the canonical form of a number, given its significant digits and the position of its
// decimal point. The number is 0.<digits> × 10^point, so digits = "125" and point = 2 give 12.5. The digits
// must not begin or end with a zero.
func appendDecimal(to, digits []byte, point int) []byte {
	switch n := len(digits); {
	case point >= n && point-n <= maxTrailingZeros:
		to = append(to, digits...)
		return append(to, bytes.Repeat([]byte("0"), point-n)...)
	case point > 0 && point < n:
		to = append(append(to, digits[:point]...), '.')
		return append(to, digits[point:]...)
	case point <= 0 && point > -maxLeadingZeros:
		to = append(append(to, "0."...), bytes.Repeat([]byte("0"), -point)...)
		return append(to, digits...)
	}
	to = append(to, digits[0])
	if len(digits) > 1 {
		to = append(append(to, '.'), digits[1:]...)
	}
	return strconv.AppendInt(append(to, 'e'), int64(point-1), 10)
}
