package table

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"senkei/history/instant"
)

// This file parses the times in a table. It rewrites the formats of spreadsheets and locales, such as 12/31/2026 or
// 1,25, into a form that instant.Parse accepts. Times order the operations, so a time that is ambiguous or has lost
// digits is an error, and is never guessed.

// Time formats that are peculiar to spreadsheets.
var (
	// groupedNumberPattern matches a number with unambiguous thousands separators: 1,234,567 or 1,234.5.
	groupedNumberPattern = regexp.MustCompile(`^[-+]?\d{1,3}(?:,\d{3})+(?:,\d{3}|\.\d+)$`)
	// numericDatePattern matches 31/12/2026, 12/31/26 and 31.12.2026, and what follows.
	numericDatePattern = regexp.MustCompile(`^(\d{1,2})([/.\-])(\d{1,2})[/.\-](\d{4}|\d\d),?( .+)$`)
	// namedMonthPattern matches 31 Dec 2026, 31-Dec-26 and Dec 31, 2026, and what follows.
	namedMonthPattern = regexp.MustCompile(`^(?:\pL{3},? )?(?:(\d{1,2})[ -](\pL{3})\pL*[ -]|(\pL{3})\pL* (\d{1,2}),? ` +
		`)(\d{4}|\d\d),?( .+)$`)
	// twelveHourPattern matches a time of day such as 1:05:06.5 PM.
	twelveHourPattern = regexp.MustCompile(`^(.*?)(\d{1,2})(:\d\d:\d\d(?:[.,]\d+)?) ?([AaPp])\.?[Mm]\.?$`)
	// twoPartTimePattern matches a time with only two parts, which may be hh:mm or mm:ss.
	twoPartTimePattern = regexp.MustCompile(`^(?:.* )?\d{1,2}:\d\d(?:[.,]\d+)?$`)
	// oneDigitHourPattern matches a time of day whose hour has one digit.
	oneDigitHourPattern = regexp.MustCompile(`(^| )(\d:\d\d:\d\d)`)
	// exponentPattern matches a whole number in exponent form.
	exponentPattern = regexp.MustCompile(`^[-+]?\d(?:[.,](\d+))?[eE]\+?(\d+)$`)
)

// dayAndMonth matches a value that a spreadsheet has turned into a date, such as "01. Apr" (from "1.04"),
// "1-Apr" (from "4-1") or "Apr 04".
var dayAndMonth = regexp.MustCompile(`^(?:\d{1,2}(?:\. ?|-| )\pL{3,4}\.?|\pL{3,4}\.?[ -]\d{1,2})$`)

// thousandsSpaces removes the spaces that separate thousands.
var thousandsSpaces = strings.NewReplacer("\u00a0", "", "\u202f", "", "\u2009", "")

// parseTime parses a time in a spreadsheet format or any format of instant.Parse. If comma is set,
// numbers have a decimal comma.
func parseTime(text []byte, comma bool) (instant.Time, error) {
	if n, ok := parseDigits(text); ok {
		return instant.Int(n), nil
	}
	isNotDecimal := func(r rune) bool { return r != '.' && (r < '0' || r > '9') }
	if !comma && !bytes.ContainsFunc(text, isNotDecimal) {
		return instant.Parse(string(text)) // the common case
	}
	if bytes.IndexByte(text, ':') >= 0 {
		return parseDate(foldWidth(string(text)))
	}
	number := thousandsSpaces.Replace(foldWidth(string(text)))
	switch {
	case hasLostDigits(number):
		return instant.Time{}, fmt.Errorf("the time %s has lost its last digits, "+
			"as spreadsheets and %%g do with long numbers; "+
			"write it out (in a spreadsheet format the column as a number, in R set options(scipen=99))", number)
	case comma:
		number = strings.Replace(strings.ReplaceAll(number, ".", ""), ",", ".", 1)
	case groupedNumberPattern.MatchString(number):
		number = strings.ReplaceAll(number, ",", "")
	}
	if strings.HasSuffix(number, "s") { // a space before the unit
		number = strings.Replace(number, " ", "", 1)
	}
	t, err := instant.Parse(number)
	if err != nil && dayAndMonth.MatchString(number) {
		return t, fmt.Errorf("a spreadsheet made a date of a number, and wrote %s; "+
			"format the column as text before the table is opened", number)
	}
	return t, err
}

// parseDigits reads a whole number of at most 18 digits.
func parseDigits[T ~string | ~[]byte](text T) (n int64, ok bool) {
	const maxDigits = 18
	if len(text) == 0 || len(text) > maxDigits {
		return 0, false
	}
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return 0, false
		}
		n = 10*n + int64(text[i]-'0')
	}
	return n, true
}

// hasLostDigits reports whether text is an integer in exponent form that omits some of its digits, such as
// 1.23457E+13.
func hasLostDigits(text string) bool {
	parts := exponentPattern.FindStringSubmatch(text)
	// Do not count a number that ends in e+05 as having lost digits. The R language prints exactly 100000 as
	// 1e+05. And any number with that exponent has just six digits, which programs usually print in full.
	if parts == nil || strings.HasSuffix(text, "e+05") {
		return false
	}
	n, err := strconv.Atoi(parts[2])
	return err != nil || len(parts[1]) < n
}

// parseDate reads a date with its time, or a time of day.
func parseDate(written string) (instant.Time, error) {
	text := written
	if parts := numericDatePattern.FindStringSubmatch(text); parts != nil {
		date, err := normalizeDate(parts[1], parts[2], parts[3], parts[4])
		if err != nil {
			return instant.Time{}, err
		}
		text = date + parts[5]
	} else if parts := namedMonthPattern.FindStringSubmatch(text); parts != nil {
		if month, err := time.Parse("Jan", parts[2]+parts[3]); err == nil {
			text = formatDate(parts[5], int(month.Month()), parts[1]+parts[4]) + parts[6]
		}
	}
	if twoPartTimePattern.MatchString(text) && strings.IndexByte(text, ' ') > 0 {
		return instant.Time{}, fmt.Errorf("the time %s has lost its seconds; "+
			"format the column as yyyy-mm-dd hh:mm:ss.000 before the table is saved", written)
	}
	if twoPartTimePattern.MatchString(text) {
		return instant.Time{}, fmt.Errorf("the time %s may be hours and minutes, or minutes and seconds; "+
			"format the column as yyyy-mm-dd hh:mm:ss.000 before the table is saved", written)
	}
	if parts := twelveHourPattern.FindStringSubmatch(text); parts != nil {
		hour, _ := strconv.Atoi(parts[2])
		hour %= 12
		if strings.EqualFold(parts[4], "p") {
			hour += 12
		}
		text = fmt.Sprintf("%s%02d%s", parts[1], hour, parts[3])
	}
	return instant.Parse(oneDigitHourPattern.ReplaceAllString(text, "${1}0$2"))
}

// normalizeDate converts a date that starts with the day or the month to the form 2026-12-31. A date with dots, such as
// 31.12.2026, always starts with the day. In any other date, the numbers must show which is the day, as in 12/31/2026.
// An ambiguous date such as 01/02/2026 is an error.
func normalizeDate(first, divider, second, year string) (string, error) {
	day, _ := strconv.Atoi(first)
	month, _ := strconv.Atoi(second)
	switch {
	case divider == ".", day > 12, day == month:
		return formatDate(year, month, first), nil
	case month > 12:
		return formatDate(year, day, second), nil
	}
	return "", fmt.Errorf("the date %s%s%s%s%s may be in %s or in %s; write it as yyyy-mm-dd",
		first, divider, second, divider, year, time.Month(day), time.Month(month))
}

func formatDate(year string, month int, day string) string {
	if len(year) == 2 {
		year = "20" + year
	}
	return fmt.Sprintf("%s-%02d-%02s", year, month, day)
}

// usesDecimalComma reports whether a table's times use a decimal comma. The first rule that applies decides:
//   - No, if any time clearly has a decimal point, or uses commas to separate thousands.
//   - Yes, if some comma can only be decimal, as in "1,25".
//   - Yes for an ambiguous "1,234", if semicolons separate the cells and no number contains a point.
//   - Otherwise no.
func usesDecimalComma(separator byte, times []string) bool {
	certain, likely, points := false, false, false
	for _, text := range times {
		if decimalPointPattern.MatchString(text) || groupedNumberPattern.MatchString(text) {
			return false
		}
		certain = certain || decimalCommaPattern.MatchString(text)
		if separator == ';' && ambiguousCommaPattern.MatchString(text) {
			likely = true
		}
		if strings.Contains(text, ".") && !strings.Contains(text, ":") {
			points = true
		}
	}
	return certain || (likely && !points)
}

// timeUnit is the last part of the patterns below. It matches an optional unit, such as "ms", and the end of
// the text.
const timeUnit = `(?: ?(?:[nuµμm]?s|[hm]))?$`

// decimalPointPattern and decimalCommaPattern match numbers with an unambiguous decimal point or
// decimal comma. ambiguousCommaPattern matches numbers whose comma may be a thousands separator.
var (
	decimalPointPattern = regexp.MustCompile(`^[-+]?(?:[\d,]*\.(?:\d{1,2}|\d{4,})|0\.\d+|\d{4,}\.\d+|\d.*,\d{3}\.\d+)` +
		timeUnit)
	decimalCommaPattern = regexp.MustCompile(`^[-+]?(?:[\d.]*,(?:\d{1,2}|\d{4,})|0,\d+|\d{4,},\d+|\d.*\.\d{3},\d+)` +
		timeUnit)
	ambiguousCommaPattern = regexp.MustCompile(`^[-+]?\d{1,3},\d{3}$`)
)
