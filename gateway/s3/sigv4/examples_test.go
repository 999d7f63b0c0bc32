package sigv4

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
)

// The requests and signatures in this file are the examples of the Amazon S3 API Reference.

const exampleBucket = "https://examplebucket.s3.amazonaws.com"

func withAuthorization(r *http.Request, headers, signature string) *http.Request {
	r.Header.Set("X-Amz-Date", exampleStamp)
	r.Header.Set("Authorization", algorithm+" Credential="+exampleScope+",SignedHeaders="+headers+",Signature="+signature)
	return received(r)
}

func TestPublishedRequests(t *testing.T) {
	const usual, welcome = "host;x-amz-content-sha256;x-amz-date", "Welcome to Amazon S3."
	for _, r := range []*http.Request{
		withAuthorization(newRequest("GET", exampleBucket+"/test.txt", "", contentSHA256, hashOf(""), "Range", "bytes=0-9"),
			"host;range;x-amz-content-sha256;x-amz-date", "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"),
		withAuthorization(newRequest("PUT", exampleBucket+"/test$file.text", welcome, contentSHA256, hashOf(welcome),
			"Date", "Fri, 24 May 2013 00:00:00 GMT", "X-Amz-Storage-Class", "REDUCED_REDUNDANCY"),
			"date;"+usual+";x-amz-storage-class", "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd"),
		withAuthorization(newRequest("GET", exampleBucket+"/?lifecycle", "", contentSHA256, hashOf("")),
			usual, "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543"),
		withAuthorization(newRequest("GET", exampleBucket+"/?max-keys=2&prefix=J", "", contentSHA256, hashOf("")),
			usual, "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"),
		received(newRequest("GET", exampleBucket+"/test.txt?X-Amz-Algorithm="+algorithm+"&X-Amz-Credential="+exampleScope+"&X-Amz-Date="+exampleStamp+
			"&X-Amz-Expires=86400&X-Amz-SignedHeaders=host&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404", "")),
	} {
		if q, _, err := serve(at(exampleTime), r); err != nil || q.KeyID != exampleID {
			t.Errorf("%s %s: %v", r.Method, r.URL, err)
		}
	}
}

func TestPublishedStreams(t *testing.T) {
	const common = "host;x-amz-content-sha256;x-amz-date;x-amz-decoded-content-length;x-amz-storage-class"
	content := strings.Repeat("a", 66560)
	upload := func(first, second, last, end string, headers ...string) *http.Request {
		body := fmt.Sprintf("10000;chunk-signature=%s\r\n%s\r\n400;chunk-signature=%s\r\n%s\r\n0;chunk-signature=%s\r\n%s\r\n",
			first, content[:65536], second, content[65536:], last, end)
		return newRequest("PUT", "https://s3.amazonaws.com/examplebucket/chunkObject.txt", body, append(headers,
			"Content-Encoding", "aws-chunked", "X-Amz-Decoded-Content-Length", "66560", "X-Amz-Storage-Class", "REDUCED_REDUNDANCY")...)
	}
	for trailer, r := range map[string]*http.Request{
		"": withAuthorization(upload("ad80c730a21e5b8d04586a2213dd63b9a0e99e0e2307b0ade35a65485a288648",
			"0055627c9e194cb4542bae2aa5492e3c1575bbb81b612b7d234b86a503ef5497",
			"b6c6ea8a5354eaf15b3cb7646744f4275b71ea724fed81ceb9323e279d449df9", "", contentSHA256, signedChunks),
			"content-encoding;content-length;"+common, "4f232c4386841ef735655705268965c44a0e4690baa4adea153f7db9fa80a0a9"),
		"sOO8/Q==": withAuthorization(upload("b474d8862b1487a5145d686f57f013e54db672cee1c953b3010fb58501ef5aa2",
			"1c1344b170168f8e65b41376b44b20fe354e373826ccbbe2c1d40a8cae51e5c7",
			"2ca2aba2005185cf7159c6277faf83795951dd77a3a99e6e65d5c9f85863f992",
			"x-amz-checksum-crc32c:sOO8/Q==\r\nx-amz-trailer-signature:d81f82fc3505edab99d459891051a732e8730629a2e4a59689829ca17fe2e435\r\n",
			contentSHA256, signedTrailer, "X-Amz-Trailer", "x-amz-checksum-crc32c"),
			"content-encoding;"+common+";x-amz-trailer", "106e2a8a18243abcf37539882f36619c00e2dfc72633413f02d3b74544bfeb8e"),
	} {
		r.Body = io.NopCloser(iotest.OneByteReader(r.Body))
		q, got, err := serve(at(exampleTime), r)
		if err != nil || got != content || q.Trailer("x-amz-checksum-crc32c") != trailer {
			t.Errorf("trailer %q: %d bytes, %v", trailer, len(got), err)
		}
	}
}

const examplePolicy = "eyAiZXhwaXJhdGlvbiI6ICIyMDE1LTEyLTMwVDEyOjAwOjAwLjAwMFoiLA0KICAiY29uZGl0aW9ucyI6IFsNCiAgICB7ImJ1Y2tldCI6ICJzaWd2NGV4YW1wbGVidWNrZXQifSwNCiAgICBbInN0YXJ0cy13aXRoIiwgIiRrZXkiLCAidXNlci91c2VyMS8iXSwNCiAgICB7ImFjbCI6ICJwdWJsaWMtcmVhZCJ9LA0KICAgIHsic3VjY2Vzc19hY3Rpb25fcmVkaXJlY3QiOiAiaHR0cDovL3NpZ3Y0ZXhhbXBsZWJ1Y2tldC5zMy5hbWF6b25hd3MuY29tL3N1Y2Nlc3NmdWxfdXBsb2FkLmh0bWwifSwNCiAgICBbInN0YXJ0cy13aXRoIiwgIiRDb250ZW50LVR5cGUiLCAiaW1hZ2UvIl0sDQogICAgeyJ4LWFtei1tZXRhLXV1aWQiOiAiMTQzNjUxMjM2NTEyNzQifSwNCiAgICB7IngtYW16LXNlcnZlci1zaWRlLWVuY3J5cHRpb24iOiAiQUVTMjU2In0sDQogICAgWyJzdGFydHMtd2l0aCIsICIkeC1hbXotbWV0YS10YWciLCAiIl0sDQoNCiAgICB7IngtYW16LWNyZWRlbnRpYWwiOiAiQUtJQUlPU0ZPRE5ON0VYQU1QTEUvMjAxNTEyMjkvdXMtZWFzdC0xL3MzL2F3czRfcmVxdWVzdCJ9LA0KICAgIHsieC1hbXotYWxnb3JpdGhtIjogIkFXUzQtSE1BQy1TSEEyNTYifSwNCiAgICB7IngtYW16LWRhdGUiOiAiMjAxNTEyMjlUMDAwMDAwWiIgfQ0KICBdDQp9"

func TestPublishedForm(t *testing.T) {
	r := formRequest(map[string]string{
		"key": "user/user1/${filename}", "acl": "public-read", "Content-Type": "image/jpeg",
		"success_action_redirect": "http://sigv4examplebucket.s3.amazonaws.com/successful_upload.html",
		"x-amz-meta-uuid":         "14365123651274", "x-amz-server-side-encryption": "AES256", "x-amz-meta-tag": "",
		"X-Amz-Credential": exampleID + "/20151229/us-east-1/s3/aws4_request", "X-Amz-Algorithm": algorithm, "X-Amz-Date": "20151229T000000Z",
		"Policy": examplePolicy, "X-Amz-Signature": "8afdbf4008c03f22c2cd3cdb72e4afbb1f6a588f3255ac628749a66d7f09699e",
	}, "picture")
	f, err := at(exampleTime.AddDate(2, 7, 5)).ReadForm(r, "sigv4examplebucket", secrets)
	if err != nil || f.KeyID != exampleID || f.Fields.Get("key") != "user/user1/a.jpg" || string(must(io.ReadAll(f.File))) != "picture" {
		t.Errorf("%+v, %v", f, err)
	}
}
