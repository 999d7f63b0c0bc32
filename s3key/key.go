package s3key

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"holdfast/internal/lazy"
)

// ErrInvalid says that no derived key can have this parent, these limits or this ID.
var ErrInvalid = errors.New("invalid derived key")

// MaxLife is the longest time from a key's issue to its end. It lets every revocation end too.
const MaxLife = 3660 * 24 * time.Hour

const (
	maxID   = 400 // leaves room for the rest of a signature's credential
	letters = "rlwd"
)

// Key is what an S3 client signs with.
type Key struct{ ID, Secret string }

// Rights is a set of rights. None implies another.
type Rights uint8

// The rights that a derived key can have.
const (
	Read Rights = 1 << iota
	List
	Write
	Delete

	All = Read | List | Write | Delete
)

// Limits say what a derived key may do at most. It also never exceeds the present rights of its parent.
type Limits struct {
	Bucket string
	Prefix string // ends in a slash
	Rights Rights
	// Issued tells a new key from those that were revoked by their prefix. Zero means now.
	Issued time.Time
	// End is the first moment at which the key no longer works. Both times are cut to whole seconds.
	End time.Time
}

var (
	bucketName = lazy.Regexp(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)
	parentID   = lazy.Regexp(`^[A-Za-z0-9._@+-]{3,128}$`)
	derivedID  = lazy.Regexp(`^(.+)\.([rlwd]+)\.([0-9]{1,11})\.([0-9]{1,11})\.([A-Za-z0-9_-]+)$`)
)

// Derive returns the key that has these limits. The parent must not be a derived key. The error is [ErrInvalid].
// Some clients accept only IDs of 128 characters, which leaves 60 bytes for BUCKET/PREFIX/ if holdfast made the parent.
func Derive(parent Key, l Limits) (Key, error) {
	if l.Issued.IsZero() {
		l.Issued = time.Now()
	}
	id, err := l.id(parent.ID)
	if err != nil {
		return Key{}, err
	}
	if parent.Secret == "" {
		return Key{}, fmt.Errorf("%w: the parent has no secret", ErrInvalid)
	}
	mac := hmac.New(sha256.New, []byte(parent.Secret))
	mac.Write([]byte("holdfast derived key 1\n" + id))
	return Key{ID: id, Secret: hex.EncodeToString(mac.Sum(nil)[:20])}, nil
}

// Parse returns what the ID of a derived key says, and accepts only the spelling that [Derive] gives.
// The ID alone proves nothing. The error is [ErrInvalid].
func Parse(id string) (parent string, l Limits, err error) {
	if m := derivedID().FindStringSubmatch(id[:min(len(id), maxID)]); m != nil {
		for _, letter := range m[2] {
			l.Rights |= 1 << strings.IndexRune(letters, letter)
		}
		// What fails to decode also fails the comparison below.
		issued, _ := strconv.ParseInt(m[3], 10, 64)
		end, _ := strconv.ParseInt(m[4], 10, 64)
		place, _ := base64.RawURLEncoding.DecodeString(m[5])
		l.Issued, l.End = time.Unix(issued, 0).UTC(), time.Unix(end, 0).UTC()
		l.Bucket, l.Prefix, _ = strings.Cut(string(place), "/")
		if again, err := l.id(m[1]); err == nil && again == id {
			return m[1], l, nil
		}
	}
	return "", Limits{}, fmt.Errorf("%w: %.60q is not the ID of one", ErrInvalid, id)
}

// Split checks BUCKET/PREFIX/, and returns its two parts. The error is [ErrInvalid].
func Split(place string) (bucket, prefix string, err error) {
	bucket, prefix, _ = strings.Cut(place, "/")
	if !bucketName().MatchString(bucket) || !strings.HasSuffix(prefix, "/") ||
		!utf8.ValidString(prefix) || strings.ContainsFunc(prefix, unicode.IsControl) {
		return "", "", fmt.Errorf("%w: %.100q must be a bucket and a prefix that ends in a slash, as in shops/12/", ErrInvalid, place)
	}
	return bucket, prefix, nil
}

func (l Limits) id(parent string) (string, error) {
	place, issued, end := l.Bucket+"/"+l.Prefix, l.Issued.Unix(), l.End.Unix()
	bucket, _, err := Split(place)
	if err != nil {
		return "", err
	}
	var rights []byte
	for i := range letters {
		if l.Rights&(1<<i) != 0 {
			rights = append(rights, letters[i])
		}
	}
	id := fmt.Sprintf("%s.%s.%d.%d.%s", parent, rights, issued, end, base64.RawURLEncoding.EncodeToString([]byte(place)))
	var fault string
	switch {
	case derivedID().MatchString(parent):
		fault = "its parent is a derived key itself"
	case !parentID().MatchString(parent):
		fault = "the parent's ID must have 3 to 128 ASCII letters, digits and . _ - @ +"
	case bucket != l.Bucket:
		fault = "a bucket's name has no slash"
	case l.Rights == 0 || l.Rights&^All != 0:
		fault = "its rights must be among read, list, write and delete"
	case end <= issued || l.End.Sub(l.Issued) > MaxLife || !derivedID().MatchString(id):
		fault = "it must end after it is issued, and within ten years"
	case len(id) > maxID:
		fault = fmt.Sprintf("its ID would have more than %d characters; use a shorter prefix than %.40q", maxID, place)
	default:
		return id, nil
	}
	return "", fmt.Errorf("%w: %s", ErrInvalid, fault)
}
