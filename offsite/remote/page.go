package remote

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file reads one page of a listing.
//
// SPEC: An unknown element in an answer is ignored. A listing of unknown form is an error, and is never taken for an empty one.

// errUnversioned says that versions were asked for, and the answer has another form, such as Google's.
var errUnversioned = fmt.Errorf("%w: its listing has no versions", ErrAnswer)

// pageRequest is what was asked for.
type pageRequest struct {
	root, folder string // the keys begin with both, and the names with the folder
	versions     bool
}

type pageXML struct {
	XMLName      xml.Name
	IsTruncated  string
	EncodingType string
	KeyMarker    *string

	NextKeyMarker, NextMarker, NextContinuationToken string
	NextVersionIDMarker                              string `xml:"NextVersionIdMarker"`

	Others []elementXML `xml:",any"` // in their order
}

// elementXML is an object, a version, a delete marker, or an element that is not known.
type elementXML struct {
	XMLName                       xml.Name
	Key, LastModified, Size, ETag string
	VersionID                     *string      `xml:"VersionId"`
	Others                        []elementXML `xml:",any"`
}

func (e elementXML) isEntry() bool {
	return slices.Contains([]string{"Contents", "Version", "DeleteMarker"}, e.XMLName.Local) && (e.Key != "" || e.LastModified != "" || len(e.Others) > 0)
}

// hidesObjects reports whether an element that is no entry stands for objects all the same.
func (e elementXML) hidesObjects() bool {
	isObject := e.Key != "" && (e.LastModified != "" || e.Size != "")
	isFolder := e.XMLName.Local == "CommonPrefixes" && len(e.Others) > 0
	return isObject || isFolder || slices.ContainsFunc(e.Others, elementXML.hidesObjects)
}

func unknownForm(what string) error { return fmt.Errorf("%w: its listing %s", ErrAnswer, what) }

func parsePage(p []byte, asked pageRequest) (page Page, _ error) {
	var x pageXML
	if xml.Unmarshal(p, &x) != nil {
		return Page{}, unknownForm("is not XML")
	}
	if err := x.checkForm(asked); err != nil {
		return Page{}, err
	}
	var last elementXML
	for _, e := range x.Others {
		if !e.isEntry() {
			continue
		}
		v, err := x.version(e, asked)
		if err != nil {
			return Page{}, err
		}
		if last = e; v.Name != "" {
			page.Versions = append(page.Versions, v)
		}
	}
	next, err := x.next(last, asked)
	if err != nil {
		return Page{}, err
	}
	page.Next = next.Encode()
	return page, nil
}

func (x pageXML) checkForm(asked pageRequest) error {
	lacksID := func(e elementXML) bool { return e.isEntry() && e.VersionID == nil }
	isUnknown := func(e elementXML) bool { return !e.isEntry() && e.hidesObjects() }
	isPlain := x.XMLName.Local == "ListBucketResult" && x.KeyMarker == nil
	switch root := x.XMLName.Local; {
	case root == "ListAllMyBucketsResult":
		return fmt.Errorf("%w: the address names only a host; write %s", ErrNoBucket, bucketForm)
	case !slices.Contains([]string{"ListVersionsResult", "ListObjectVersionsResult", "ListBucketResult"}, root):
		return unknownForm("has the unknown form " + shown(root))
	case asked.versions && (isPlain || slices.ContainsFunc(x.Others, lacksID)):
		return errUnversioned
	case slices.ContainsFunc(x.Others, isUnknown):
		return unknownForm("has entries of an unknown form")
	}
	return nil
}

func (x pageXML) unescape(key string) (string, error) {
	if x.EncodingType != "url" {
		return key, nil
	}
	plain, err := url.QueryUnescape(key)
	if err != nil {
		return "", unknownForm("has a name that is not encoded as it says")
	}
	return plain, nil
}

// version returns the zero value for the empty object by which some programs mark a folder.
func (x pageXML) version(e elementXML, asked pageRequest) (Version, error) {
	key, err := x.unescape(e.Key)
	if err != nil || strings.HasSuffix(key, "/") {
		return Version{}, err
	}
	v := Version{Name: strings.TrimPrefix(key, asked.root), ETag: strings.Trim(e.ETag, `"`), Marker: e.XMLName.Local == "DeleteMarker"}
	if asked.versions {
		v.ID = versionID(*e.VersionID)
	}
	var noTime, noSize error
	v.Uploaded, noTime = time.Parse(time.RFC3339, strings.TrimSpace(e.LastModified))
	if !v.Marker {
		v.Size, noSize = strconv.ParseInt(strings.TrimSpace(e.Size), 10, 64)
	}
	switch {
	case key == "" || cmp.Or(noTime, noSize) != nil || v.Size < 0:
		return Version{}, unknownForm("has an entry without a name, a time or a size")
	case !strings.HasPrefix(key, asked.root+asked.folder):
		return Version{}, unknownForm("has names that were not asked for")
	}
	return v, nil
}

// next returns the query for the next page, and nil after the last. Some servers leave it to the last entry.
func (x pageXML) next(last elementXML, asked pageRequest) (url.Values, error) {
	truncated, err := strconv.ParseBool(strings.TrimSpace(x.IsTruncated))
	switch {
	case err != nil:
		return nil, unknownForm("does not say whether it is complete")
	case !truncated:
		return nil, nil
	case !asked.versions && x.NextContinuationToken != "":
		query := withoutVersions()
		query.Set("continuation-token", x.NextContinuationToken)
		return query, nil
	}
	after, err := x.unescape(cmp.Or(x.NextKeyMarker, x.NextMarker, last.Key))
	switch {
	case err != nil || after == "":
		return nil, unknownForm("does not say where it goes on")
	case !asked.versions:
		return url.Values{"marker": {after}}, nil
	}
	query, id := url.Values{"versions": {""}, "key-marker": {after}}, x.NextVersionIDMarker
	if id == "" && x.NextKeyMarker == "" && last.VersionID != nil {
		id = *last.VersionID
	}
	if id != "" {
		query.Set("version-id-marker", id)
	}
	return query, nil
}
