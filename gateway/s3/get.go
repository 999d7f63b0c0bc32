package s3

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/checksum"
	"holdfast/bucket/table"
)

// firstTurn is the most that is read for a client before it has proved fast. All of it may go to the spool, so
// nothing is fetched twice for a client that is slow from the start.
const firstTurn = 8 << 20

var errSlowed = errors.New("the client has become slow")

// download is the response to GET or HEAD. It begins with its first byte of content, so that a read which
// fails before that still gets an error of S3.
type download struct {
	c              *call
	object         *bucket.Object
	offset, length int64
	turn           int64 // how many bytes the present turn reads
	partial        bool
	sum            checksum.Sum // of what is sent, if that is known
	entitled       bool         // the key has the right read, and so learns of tags and locks
}

func (c *call) getObject() error {
	d := &download{c: c}
	var span bucket.Span
	var unmodified bool
	err := c.view(nil, func(b *bucket.Bucket) (err error) {
		if d.object, err = c.addressed(b, accesskeys.Read, bucket.MayRead); err != nil {
			return err
		}
		if unmodified, err = judgeRead(c.signed.Header, "", d.object); err != nil || unmodified {
			return err
		}
		d.entitled = c.entitled(b, accesskeys.Read, c.key)
		if err = d.choose(b); err == nil && c.request.Method == http.MethodGet {
			span, err = b.Span(d.object, d.offset, d.length)
		}
		return err
	})
	if err == nil {
		err = c.checkOverrides()
	}
	switch {
	case err != nil:
		return err
	case unmodified:
		d.describe()
		c.begin(http.StatusNotModified)
		return nil
	case c.request.Method == http.MethodHead || d.length == 0:
		d.begin()
		return nil
	}
	if c.ranges.isLone(d.object, d.offset, d.length) {
		return d.send(span.Alone())
	}
	span.ReadAhead(c.config.Store)
	return d.send(span)
}

// send reads the content in turns. With a full direct share, a turn goes on for as long as the client is fast. Any other
// turn reads one chunk. What the client has not taken by the end of a turn is sent from the spool.
func (d *download) send(span bucket.Span) (err error) {
	c, ctx := d.c, d.c.ctx()
	if d.length > table.ShortRead {
		ctx = table.WithCaching(ctx, table.Streaming)
	}
	// Even one byte of a large object can make the store read a whole chunk.
	cost := min(d.object.Size, downloadCost, max(d.length, table.ChunkSize))
	var start share
	defer start.release()
	for span.Len() > 0 {
		if c.reserved, err = c.tryDirect(c.memory.send, cost); err != nil {
			return err
		}
		switch starts := c.own(c.memory.send).starts; {
		case !c.reserved.direct:
			d.turn = table.ChunkSize
			if c.reserved, err = c.forOneChunk(2*min(cost, d.turn), d.length); err != nil {
				return err
			}
		case c.sent >= firstTurn || c.cramped:
			d.turn = math.MaxInt64
		case span.Len() > table.ChunkSize && !c.crowded && starts.TryAcquire(firstTurn):
			d.turn, start = firstTurn, share{of: starts, bytes: firstTurn}
		default:
			d.turn = c.sent + 1 // the turns double
		}
		if err := span.SendSome(ctx, c.config.Store, d, d.turn); err != nil && !errors.Is(err, errSlowed) {
			return err
		}
		if err := c.flush(); err != nil {
			return err
		}
		start.release()
	}
	return nil
}

// judgeRead applies HTTP's conditions, whose headers have a prefix in a copy.
func judgeRead(h http.Header, prefix string, o *bucket.Object) (unmodified bool, err error) {
	since := func(name string) (modified, given bool) {
		text := h.Get(prefix + name)
		if text == "" {
			return false, false
		}
		t, err := http.ParseTime(text)
		return o.Modified.Unix() > t.Unix(), err == nil
	}
	if tags := h[prefix+"If-Match"]; tags != nil {
		if !o.ETag.Matches(strings.Join(tags, ",")) {
			return false, bucket.ErrCondition
		}
	} else if modified, given := since("If-Unmodified-Since"); given && modified {
		return false, bucket.ErrCondition
	}
	if tags := h[prefix+"If-None-Match"]; tags != nil {
		return o.ETag.Matches(strings.ReplaceAll(strings.Join(tags, ","), "W/", "")), nil
	}
	modified, given := since("If-Modified-Since")
	return given && !modified, nil
}

// choose selects the whole object, a range or a part.
func (d *download) choose(b *bucket.Bucket) error {
	c, o := d.c, d.object
	d.length, d.sum = o.Size, o.Checksum
	asked := c.header("Range")
	if c.signed.Query.Has("partNumber") {
		if asked != "" {
			return invalidRequest("A request may have a range or a part number, but not both.")
		}
		return d.choosePart(b)
	}
	first, last, ok := parseRange(asked)
	if only := c.header("If-Range"); !ok || only != "" && only != quoted(o.ETag) && only != o.Modified.Format(http.TimeFormat) {
		return nil // HTTP says to send everything
	}
	if first < 0 {
		first, last = max(0, o.Size-last), -1
	}
	if first >= o.Size {
		c.set("Content-Range", fmt.Sprintf("bytes */%d", o.Size))
		return refuse(http.StatusRequestedRangeNotSatisfiable, "InvalidRange", "The requested range is not satisfiable.")
	}
	if last < 0 || last >= o.Size {
		last = o.Size - 1
	}
	if d.offset, d.length, d.partial = first, last-first+1, true; d.length < o.Size {
		d.sum = checksum.Sum{}
	}
	return nil
}

// parseRange reads one range of bytes. An end that is left out is -1.
func parseRange(text string) (first, last int64, ok bool) {
	text, inBytes := strings.CutPrefix(text, "bytes=")
	from, to, dashed := strings.Cut(text, "-")
	end := func(s string) int64 {
		if s == "" {
			return -1
		}
		n, err := strconv.ParseUint(s, 10, 63)
		ok = ok && (err == nil || n > 0) // a number that is too large counts as the largest
		return int64(n)
	}
	ok = inBytes && dashed && text != "-"
	first, last = end(from), end(to)
	return first, last, ok && (last < 0 || first <= last)
}

// choosePart selects the nth part. An object without parts is its own first one.
func (d *download) choosePart(b *bucket.Bucket) error {
	n, err := d.c.partNumber()
	if err != nil || n == 1 && d.object.Upload() == "" {
		return err
	}
	for x := range d.object.Extents() {
		if n--; n > 0 {
			continue
		}
		d.offset, d.length, d.partial = x.Offset, x.Size, x.Size > 0
		d.c.set("X-Amz-Mp-Parts-Count", strconv.Itoa(d.object.ETag.Parts))
		for p, err := range b.Parts(d.object.Upload(), x.Number-1) {
			d.sum = p.Checksum
			return err
		}
		return bucket.ErrChanged
	}
	return refuse(http.StatusRequestedRangeNotSatisfiable, "InvalidPartNumber", "The object has no part with this number.")
}

func (c *call) checkOverrides() error {
	for name, values := range c.signed.Query {
		switch {
		case !strings.HasPrefix(name, "response-"):
		case c.who == nil:
			return invalidRequest("Only a signed request may set the headers of the response.")
		case !httpguts.ValidHeaderFieldValue(values[0]):
			return invalidArgument("The parameter %.40q is not valid as a header.", name)
		}
	}
	return nil
}

// describe sets the headers that the answer 304 has too.
func (d *download) describe() {
	c, o := d.c, d.object
	c.set("ETag", quoted(o.ETag))
	c.set("Last-Modified", o.Modified.Format(http.TimeFormat))
	c.set("Vary", "Origin")
	c.set("Content-Type", "binary/octet-stream")
	for _, p := range o.Headers {
		c.set(p.Name, p.Value)
	}
	if len(c.signed.Query) > 0 {
		for _, name := range contentHeaders() {
			if value := c.query("response-" + strings.ToLower(name)); value != "" {
				c.set(name, value)
			}
		}
	}
	c.set("Content-Security-Policy", securityPolicy(c.w.Header().Get("Content-Type")))
}

func (d *download) begin() {
	c, o := d.c, d.object
	d.describe()
	c.set("Accept-Ranges", "bytes")
	c.set("Content-Length", strconv.FormatInt(d.length, 10))
	if strings.EqualFold(c.header("X-Amz-Checksum-Mode"), "ENABLED") {
		c.setChecksum(d.sum, o.Checksum.Type())
	}
	if d.entitled {
		c.setLock(o.Lock)
		if len(o.Tags) > 0 {
			c.set("X-Amz-Tagging-Count", strconv.Itoa(len(o.Tags)))
		}
	}
	status := http.StatusOK
	if d.partial {
		status = http.StatusPartialContent
		c.set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", d.offset, d.offset+d.length-1, o.Size))
	}
	c.begin(status)
}

func (d *download) Write(p []byte) (int, error) {
	if d.c.status == 0 {
		d.begin()
	}
	err := d.c.deliver(p)
	if err == nil && d.turn > firstTurn && d.c.mustSpool() {
		err = errSlowed
	}
	return len(p), err
}
