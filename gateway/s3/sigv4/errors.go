package sigv4

import (
	"fmt"
	"net/http"
)

// Error is a refusal with the code and the HTTP status that S3 gives it. Its message holds no secret.
type Error struct {
	Code    string
	Status  int
	Message string
}

func (e *Error) Error() string { return e.Code + ": " + e.Message }

func badRequest(code, format string, args ...any) error {
	return &Error{Code: code, Status: http.StatusBadRequest, Message: fmt.Sprintf(format, args...)}
}

func forbidden(code, format string, args ...any) error {
	return &Error{Code: code, Status: http.StatusForbidden, Message: fmt.Sprintf(format, args...)}
}

// unsupportedMechanism has S3's own words, since some clients switch to version 4 when they read them.
func unsupportedMechanism() error {
	return badRequest("InvalidRequest", "The authorization mechanism you have provided is not supported. Please use AWS4-HMAC-SHA256.")
}

func unknownKey() error {
	return forbidden("InvalidAccessKeyId", "This server has no access key with that ID.")
}

func wrongSignature(of string) error {
	return forbidden("SignatureDoesNotMatch", "The signature of the %s does not match. Check the secret key, and that no proxy changes the request.", of)
}

func unknownHost(host string) error {
	name, _ := cutPort(host)
	return forbidden("SignatureDoesNotMatch", "The request is signed for the host %.253s, which this server does not know as its own. "+
		"Use the address of --external-url, or list the endpoint's host name with --domain.", name)
}

func incompleteBody() error {
	return badRequest("IncompleteBody", "The body does not have the length that the request announced.")
}
