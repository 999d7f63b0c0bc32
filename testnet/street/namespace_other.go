//go:build !linux

package street

import "errors"

func newNamespace() (*namespace, error) { return nil, errors.ErrUnsupported }

func (*namespace) do(func() error) error { return errors.ErrUnsupported }
