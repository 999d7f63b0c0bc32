package s3

import (
	"net/http"
	"strings"
)

// This file tells clients of the Security Token Service, whose call is AssumeRole, what to use instead.

// asksForToken recognizes such a client by its signature, or, if it has none, by the form that it posts.
func (c *call) asksForToken() bool {
	isSignedForSTS := strings.Contains(c.request.Header.Get("Authorization"), "/sts/aws4_request")
	isForm := strings.HasPrefix(c.request.Header.Get("Content-Type"), "application/x-www-form-urlencoded")
	postsToService := c.request.Method == http.MethodPost && c.bucket == "" && isForm
	return isSignedForSTS || postsToService
}

// refuseToken answers with that service's form of an error, since its clients cannot read the form of S3.
func (c *call) refuseToken() error {
	c.record.Code = "InvalidAction"
	d := newDocumentIn("https://sts.amazonaws.com/doc/2011-06-15/", "ErrorResponse")
	d.open("Error")
	d.add("Type", "Sender")
	d.add("Code", c.record.Code)
	d.add("Message", "This server has no AssumeRole and no session tokens. Use a derived key, which reaches one prefix and ends by itself. "+
		"To make one, run `holdfast s3 key derive NAME BUCKET/PREFIX/ --for 1h` on the gateway's machine.")
	d.close()
	d.add("RequestId", c.record.ID)
	return c.send(http.StatusBadRequest, d.finish())
}
