package remote

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/minio/minio-go/v7/pkg/s3utils"

	"holdfast/internal/lazy"
)

// ErrAddress says that a text names no folder, bucket or friend.
var ErrAddress = errors.New("not the address of an off-site copy")

const (
	bucketScheme = "s3:"
	bucketForm   = "s3:https://HOST/BUCKET"
	maxAddress   = 4096
	maxPrefix    = 512 // of the 1,024 bytes that S3 allows a name
)

// otherScheme matches the start of "sftp:host" and "ftp://host", but not a drive letter.
var otherScheme = lazy.Regexp(`^[a-zA-Z][a-zA-Z0-9+.-]+:`)

// kitLine matches the whole line on which a kit names a copy.
var kitLine = lazy.Regexp(`^(?is)\s*copy:\s*(.*?)\s*$`)

// Address names a folder, a place in a bucket, or a space at a friend's. It holds no secret. The zero value is invalid.
type Address struct {
	folder string

	plain                bool // HTTP without TLS
	host, bucket, prefix string
	inHost               bool // the host's name begins with the bucket's

	friend friendAddress
}

// ParseAddress reads "s3:https://HOST/BUCKET[/PREFIX]" or "s3:https://BUCKET.HOST", in which "https://" may be
// "http://", and either that or "s3:" may be left out. It also reads a friend's address, as String writes it. Any other text
// without a scheme is the path of a folder, which it makes absolute. Its errors never repeat a password or a line.
func ParseAddress(text string) (Address, error) {
	if m := kitLine().FindStringSubmatch(text); m != nil {
		text = m[1]
	}
	switch {
	case IsLine(text):
		return Address{}, ErrIsLine
	case isFriendAddress(text):
		return parseFriend(text)
	case text == "" || len(text) > maxAddress || !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl):
		return Address{}, fmt.Errorf("%w: give a folder, or %s", ErrAddress, bucketForm)
	case strings.HasPrefix(text, bucketScheme):
		return parseBucket(strings.TrimPrefix(text, bucketScheme))
	case strings.HasPrefix(text, "https://") || strings.HasPrefix(text, "http://"):
		return parseBucket(text)
	case otherScheme().MatchString(text):
		return Address{}, fmt.Errorf("%w: %q is not known; give a folder, or %s", ErrAddress, otherScheme().FindString(text), bucketForm)
	}
	folder, err := filepath.Abs(text)
	if err != nil {
		return Address{}, fmt.Errorf("%w: %w", ErrAddress, err)
	}
	return Address{folder: folder}, nil
}

func parseBucket(text string) (Address, error) {
	refuse := func(why string) (Address, error) {
		return Address{}, fmt.Errorf("%w: %s; write %s", ErrAddress, why, bucketForm)
	}
	if strings.Contains(text, "@") {
		return refuse("a key does not belong in the address")
	}
	if strings.HasPrefix(text, "//") {
		return refuse("the provider's host is missing")
	}
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http" || strings.ContainsAny(text, "?#%\\ ") {
		return refuse("it is not a plain URL")
	}
	bucket, prefix, _ := strings.Cut(strings.Trim(u.Path, "/"), "/")
	host, inHost := strings.ToLower(u.Host), bucket == ""
	if inHost {
		bucket = bucketIn(host)
	}
	if s3utils.CheckValidBucketName(bucket) != nil {
		return refuse("the bucket's name is missing or not valid")
	}
	odd := func(name string) bool { return name == "" || name == "." || name == ".." }
	if prefix != "" {
		if len(prefix) > maxPrefix || slices.ContainsFunc(strings.Split(prefix, "/"), odd) {
			return refuse("the folder in the bucket is not valid")
		}
		prefix += "/"
	}
	return Address{plain: u.Scheme == "http", host: host, bucket: bucket, prefix: prefix, inHost: inHost}, nil
}

// serviceLabel matches the first labels of providers' own hosts.
var serviceLabel = lazy.Regexp(`^(s3|s3-fips|s3-[a-z]{2}-[a-z]+-[0-9]|cos|storage)$`)

// bucketIn returns the first label of a host's name if it may be a bucket's name, and otherwise "".
func bucketIn(host string) string {
	name := (&url.URL{Host: host}).Hostname()
	first, rest, _ := strings.Cut(name, ".")
	hasDomain := strings.Contains(rest, ".") || rest == "localhost"
	mayBeBucket := !serviceLabel().MatchString(first) && s3utils.CheckValidBucketName(first) == nil
	if !hasDomain || net.ParseIP(name) != nil || !mayBeBucket {
		return ""
	}
	return first
}

// outOfHost returns what was meant by an address whose host turns out to name a bucket.
func (a Address) outOfHost() Address {
	bucket, host, _ := strings.Cut(a.host, ".")
	if a.bucket != bucket {
		a.prefix = a.bucket + "/" + a.prefix
	}
	a.host, a.bucket = host, bucket
	return a
}

// at returns the address at another host, whose name may begin with the bucket's.
func (a Address) at(host string) Address {
	a.host, a.inHost = strings.TrimPrefix(strings.ToLower(host), strings.ToLower(a.bucket)+"."), false
	return a
}

func (a Address) scheme() string {
	if a.plain {
		return "http"
	}
	return "https"
}

func (a Address) isAtB2() bool { return strings.HasSuffix(a.host, ".backblazeb2.com") }

// IsBucket reports whether the address is that of a bucket.
func (a Address) IsBucket() bool { return a.bucket != "" }

// UsesTLS reports whether the address is that of a bucket that is reached with HTTPS.
func (a Address) UsesTLS() bool { return a.IsBucket() && !a.plain }

// Folder returns the absolute path of a folder, and "" for a bucket.
func (a Address) Folder() string { return a.folder }

// Host returns the provider's host with its port, a friend's first one, and "" for a folder.
func (a Address) Host() string {
	first, _, _ := strings.Cut(a.friend.endpoints, ",")
	return cmp.Or(a.host, first)
}

// String returns what ParseAddress reads.
func (a Address) String() string {
	if a.IsFriend() {
		return a.friend.String()
	}
	if !a.IsBucket() {
		return a.folder
	}
	root := bucketScheme + a.scheme() + "://" + a.host
	if a.inHost {
		return root
	}
	return root + "/" + strings.TrimSuffix(a.bucket+"/"+a.prefix, "/")
}

// MarshalText returns String.
func (a Address) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// UnmarshalText is ParseAddress.
func (a *Address) UnmarshalText(p []byte) (err error) {
	*a, err = ParseAddress(string(p))
	return err
}
