package remote

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"holdfast/internal/typed"
)

// This file finds the key among the values of a key file, whatever its form. It never guesses between two keys.

// role is what a value in a key file stands for.
type role int

const (
	noRole role = iota
	accessRole
	secretRole
	regionRole
	endpointRole
)

// field is a value in a key file.
type field struct {
	name  string // in lower case, with letters and digits only
	value string
}

func newField(name, value string) field {
	keep := func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}
	return field{strings.Map(keep, name), strings.TrimSpace(value)}
}

func (f field) endsWith(ends ...string) bool {
	return slices.ContainsFunc(ends, func(end string) bool { return strings.HasSuffix(f.name, end) })
}

// role knows the names that providers' consoles and the usual programs give.
func (f field) role() role {
	switch {
	case f.endsWith("secretaccesskey", "secretkey", "accesskeysecret", "applicationkey", "b2accountkey") || f.name == "secret":
		return secretRole
	case f.endsWith("accesskeyid", "accesskey", "applicationkeyid", "b2accountid") || slices.Contains([]string{"keyid", "accessid", "secretid"}, f.name):
		return accessRole
	case slices.Contains([]string{"region", "awsregion", "awsdefaultregion", "scwdefaultregion"}, f.name):
		return regionRole
	case f.endsWith("endpoint", "endpointurl") || f.name == "hostbase" || f.name == "url":
		return endpointRole
	}
	return noRole
}

// isStandard reports whether the field is half of a key under the name that AWS's programs read.
func (f field) isStandard() bool { return f.name == "awsaccesskeyid" || f.name == "awssecretaccesskey" }

// record is the values that belong together: a section, a row, or an object.
type record []field

func (r record) values(of role) (all []string) {
	for _, f := range r {
		if f.role() == of && f.value != "" {
			all = append(all, f.value)
		}
	}
	return all
}

// last returns "" if there is none.
func (r record) last(of role) string {
	if all := r.values(of); len(all) > 0 {
		return all[len(all)-1]
	}
	return ""
}

func (r record) hasKey() bool { return r.last(accessRole) != "" && r.last(secretRole) != "" }

// isB2 reports whether the record is a remote of rclone with that type.
func (r record) isB2() bool { return slices.Contains(r, field{"type", "b2"}) }

// withB2Names gives the values of such a remote names that say what they are.
func withB2Names(all []record) []record {
	names := map[string]string{"account": "b2accountid", "key": "b2accountkey"}
	for _, r := range all {
		if !r.isB2() {
			continue
		}
		for i, f := range r {
			r[i].name = cmp.Or(names[f.name], f.name)
		}
	}
	return all
}

// serves reports whether the record names the host of an address.
func (r record) serves(at Address) bool {
	endpoint := r.last(endpointRole)
	if endpoint == "" {
		return r.isB2() && at.isAtB2()
	}
	if !strings.Contains(endpoint, "://") {
		endpoint = "https://" + endpoint
	}
	u, err := url.Parse(strings.ToLower(endpoint))
	return err == nil && u.Host != "" && (at.host == u.Host || at.host == at.bucket+"."+u.Host)
}

// ParseKeyFile reads lines of NAME=VALUE or NAME: VALUE with or without sections, CSV with a header, or JSON. Of
// several keys it takes the one whose endpoint is the address's host. Its errors repeat nothing of the file.
func ParseKeyFile(p []byte, at Address) (Credentials, error) {
	text, err := typed.SecretText(p)
	if err != nil {
		return Credentials{}, fmt.Errorf("%w: %w", ErrNoCredentials, err)
	}
	if digits, isFriends := strings.CutPrefix(text, friendKeyName); isFriends {
		return parseFriendKey(digits)
	}
	all := preferStandard(recordsOf(text))
	keys := keysIn(all)
	lacksB2 := at.isAtB2() && !slices.ContainsFunc(keys, func(r record) bool { return r.serves(at) })
	if len(keys) == 0 || lacksB2 {
		keys = keysIn(withB2Names(all))
	}
	switch {
	case len(keys) == 0 && isBrokenJSON(text):
		return Credentials{}, fmt.Errorf("%w: the file is not valid JSON; look for a comma before a closing bracket, or a missing quote", ErrNoCredentials)
	case len(keys) == 0:
		return Credentials{}, fmt.Errorf("%w: it needs the lines %s=... and %s=..., or a console's CSV or JSON", ErrNoCredentials, EnvAccessKey, EnvSecretKey)
	case len(keys) > 1:
		keys = slices.DeleteFunc(keys, func(r record) bool { return !r.serves(at) })
	}
	if len(keys) != 1 || len(keys[0].values(accessRole)) > 1 {
		return Credentials{}, fmt.Errorf("%w: the file has several keys; give a file with one", ErrNoCredentials)
	}
	key := keys[0]
	c := Credentials{AccessKey: key.last(accessRole), SecretKey: key.last(secretRole), Region: key.last(regionRole), Authority: parseAuthority(text)}
	if len(all) > 1 && slices.ContainsFunc(key, field.isStandard) { // aws-cli's two files, joined, have the region in another section
		c.Region = cmp.Or(c.Region, record(slices.Concat(all...)).last(regionRole))
	}
	if slices.ContainsFunc([]string{c.AccessKey, c.SecretKey, c.Region}, isUnfit) {
		return Credentials{}, fmt.Errorf("%w: the key has a control character, or quotes that do not match", ErrNoCredentials)
	}
	return c, nil
}

func keysIn(all []record) []record {
	return slices.DeleteFunc(slices.Clone(all), func(r record) bool { return !r.hasKey() })
}

// isUnfit reports whether a value would not come back from the file in which a key is kept.
func isUnfit(value string) bool {
	return strings.ContainsFunc(value, unicode.IsControl) || typed.ParseValue(typed.FormatValue(value)) != value
}

// preferStandard drops the keys under other names from a file that has one under AWS's, such as an application's settings.
func preferStandard(all []record) []record {
	standard := make([]record, len(all))
	for i, r := range all {
		standard[i] = slices.DeleteFunc(slices.Clone(r), func(f field) bool {
			return !f.isStandard() && (f.role() == accessRole || f.role() == secretRole)
		})
	}
	if slices.ContainsFunc(standard, record.hasKey) {
		return standard
	}
	return all
}
