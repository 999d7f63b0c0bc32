package bench

import (
	"bytes"
	"crypto/md5" //nolint:gosec // S3 asks for it
	"crypto/rand"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net/http"
	"net/url"
	"slices"

	"holdfast/gateway/s3/s3conn"
)

const (
	partSize      = 8_000_000
	largestDelete = 1000 // keys in one request
)

// objects is the number of small objects in a bucket or in a CAR file.
func (f *featureRound) objects() int { return max(1, f.Files/8) }

// s3Server is a server under the name of its rows.
type s3Server struct {
	name string
	*endpoint
}

// s3Servers get the same requests.
type s3Servers struct {
	*featureRound
	all   []s3Server
	fewer int // by this factor than usual are the requests of one client; 0 is 1
}

func (p *s3Servers) scaled(requests int) int { return max(1, requests/max(1, p.fewer)) }

// each returns the same requests for all servers, from one client.
func (p *s3Servers) each(count int, request func(c *s3Client, i int) error) []job {
	return p.under(load{clients: 1, requests: count, do: request})
}

func (p *s3Servers) under(l load) (jobs []job) {
	for _, server := range p.all {
		jobs = append(jobs, timed(server.name, server.nodes.with(server.pid), func() error {
			_, err := server.run(p.ctx, l)
			return err
		}))
	}
	return jobs
}

// s3Rows times a gateway with a store of its own, beside MinIO on one drive.
func (f *featureRound) s3Rows() {
	own := f.machine.gateway()
	defer own.stop() // it still runs only after an error
	p := &s3Servers{featureRound: f, all: []s3Server{{Holdfast, &own.endpoint}}}
	starts := []job{timed(Holdfast, nodes{}, func() error { return own.start(f.ctx) })}
	if f.findPeer("minio") != "" {
		peer := &minIOServer{minIO: minIO{drives: 1}, dir: f.path("minio"), endpoint: endpoint{id: "bench", secret: rand.Text()}}
		defer peer.stop()
		p.all = append(p.all, s3Server{"minio", &peer.endpoint})
		starts = append(starts, timed("minio", nodes{}, func() error { return peer.start(f.ctx) }))
	}
	f.row("S3: first start", starts...)
	p.requestRows()
	f.do(own.stop)
}

func (p *s3Servers) requestRows() {
	p.prepare(p.each(1, func(c *s3Client, _ int) error { return c.Put("/bench", nil) })...)
	p.smallRows()
	p.largeRows()
	p.row("S3: DeleteObjects", p.each(1, func(c *s3Client, _ int) error { return deleteNotes(c, p.scaled(p.objects())) })...)
}

func (p *s3Servers) smallRows() {
	count, n := p.scaled(p.objects()), p.writeNotes("none", 0)
	texts := make([][]byte, p.objects())
	for i := range texts {
		texts[i] = n.text()
	}
	key := func(i int) string { return "/bench/" + noteName(i) }
	copyOf := func(i int) string { return fmt.Sprintf("/bench/copy/%d", i) }
	p.row("S3: small PUTs", p.each(count, func(c *s3Client, i int) error { return c.Put(key(i), texts[i]) })...)
	p.row("S3: small GETs", p.each(count, func(c *s3Client, i int) error { return c.expect(key(i), texts[i]) })...)
	p.row("S3: HEADs", p.each(count, func(c *s3Client, i int) error { return c.Do(http.MethodHead, key(i), nil, 0, io.Discard) })...)
	p.row("S3: lists of all objects", p.each(5, func(c *s3Client, _ int) error { return listAll(c, url.Values{}) })...)
	p.row("S3: lists of folders", p.each(p.scaled(200), func(c *s3Client, _ int) error {
		return listAll(c, url.Values{"prefix": {"part-0/"}, "delimiter": {"/"}})
	})...)
	few := max(1, count/4)
	p.row("S3: small copies", p.each(few, func(c *s3Client, i int) error {
		c.Copy = s3conn.Source{Object: key(i)}
		return c.Put(copyOf(i), nil)
	})...)
	p.row("S3: DELETEs", p.each(few, func(c *s3Client, i int) error { return c.Do(http.MethodDelete, copyOf(i), nil, 0, io.Discard) })...)
	p.row("S3: small PUTs from 16 clients", p.under(load{clients: s3Clients, requests: len(texts), do: func(c *s3Client, i int) error {
		return c.Put(fmt.Sprintf("/bench/crowd/%d", i), texts[i])
	}})...)
}

func (p *s3Servers) largeRows() {
	const large = "/bench/large"
	content := make([]byte, p.largeSize())
	_, _ = source(p.Seed, large).Read(content) // never fails
	parts := slices.Collect(slices.Chunk(content, partSize))
	p.row("S3: multipart upload", p.each(1, func(c *s3Client, _ int) error {
		return inParts(c, large, len(parts), func(target string, i int) (string, error) {
			err := c.Put(target, parts[i])
			return c.ETag, err
		})
	})...)
	const span = 16 << 10
	random := mathrand.New(source(p.Seed, "ranges"))
	starts := make([]int, p.scaled(500))
	for i := range starts {
		starts[i] = random.IntN(len(content) - span)
	}
	p.row("S3: random ranges", p.each(len(starts), func(c *s3Client, i int) error {
		c.Header = fmt.Sprintf("Range: bytes=%d-%d\r\n", starts[i], starts[i]+span-1)
		return c.expect(large, content[starts[i]:starts[i]+span])
	})...)
	p.row("S3: a large copy", p.each(1, func(c *s3Client, _ int) error {
		c.Copy = s3conn.Source{Object: large}
		return c.Put(large+"-copy", nil)
	})...)
	p.row("S3: a large copy in parts", p.each(1, func(c *s3Client, _ int) error {
		return inParts(c, large+"-parts", len(parts), func(target string, i int) (string, error) {
			first := i * partSize
			c.Copy = s3conn.Source{Object: large, Range: fmt.Sprintf("bytes=%d-%d", first, first+len(parts[i])-1)}
			var part struct{ ETag string }
			err := askXML(c, http.MethodPut, target, nil, xmlInto(&part))
			c.Copy = s3conn.Source{}
			return part.ETag, err
		})
	})...)
}

// xmlInto returns a function that decodes an answer.
func xmlInto[T any](answer *T) func([]byte) error {
	return func(body []byte) error { return xml.Unmarshal(body, answer) }
}

func askXML(c *s3Client, method, target string, request []byte, decode func([]byte) error) error {
	var answer bytes.Buffer
	if err := c.Do(method, target, bytes.NewReader(request), int64(len(request)), &answer); err != nil {
		return err
	}
	return decode(answer.Bytes())
}

func listAll(c *s3Client, query url.Values) error {
	query.Set("list-type", "2")
	for {
		var page struct{ NextContinuationToken string }
		err := askXML(c, http.MethodGet, "/bench?"+query.Encode(), nil, xmlInto(&page))
		if err != nil || page.NextContinuationToken == "" {
			return err
		}
		query.Set("continuation-token", page.NextContinuationToken)
	}
}

// inParts makes an object by a multipart upload. send returns the ETag of a part.
func inParts(c *s3Client, object string, count int, send func(target string, i int) (string, error)) error {
	var upload struct {
		ID string `xml:"UploadId"`
	}
	if err := askXML(c, http.MethodPost, object+"?uploads=", nil, xmlInto(&upload)); err != nil {
		return err
	}
	id := "uploadId=" + url.QueryEscape(upload.ID)
	list := []byte("<CompleteMultipartUpload>")
	for i := range count {
		tag, err := send(fmt.Sprintf("%s?partNumber=%d&%s", object, i+1, id), i)
		if err != nil {
			return err
		}
		list = fmt.Appendf(list, "<Part><PartNumber>%d</PartNumber><ETag>%s</ETag></Part>", i+1, tag)
	}
	list = append(list, "</CompleteMultipartUpload>"...)
	var done struct {
		XMLName xml.Name `xml:"CompleteMultipartUploadResult"` // a failure has the status 200 too
	}
	return askXML(c, http.MethodPost, object+"?"+id, list, xmlInto(&done))
}

func deleteNotes(c *s3Client, count int) error {
	for first := 0; first < count; first += largestDelete {
		list := []byte("<Delete>")
		for i := first; i < min(count, first+largestDelete); i++ {
			list = fmt.Appendf(list, "<Object><Key>%s</Key></Object>", noteName(i))
		}
		list = append(list, "</Delete>"...)
		sum := md5.Sum(list) //nolint:gosec // S3 asks for it
		c.Header = "Content-MD5: " + base64.StdEncoding.EncodeToString(sum[:]) + "\r\n"
		if err := c.Do(http.MethodPost, "/bench?delete=", bytes.NewReader(list), int64(len(list)), io.Discard); err != nil {
			return err
		}
	}
	return nil
}
