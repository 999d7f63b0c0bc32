package s3

import "bytes"

// A header of lifecycle rules says which objects are too small for a transition. No rule has transitions here,
// but clients wait until the header comes back.
const (
	minimumSizeHeader  = "X-Amz-Transition-Default-Minimum-Object-Size"
	defaultMinimumSize = "all_storage_classes_128K"
	varyingMinimumSize = "varies_by_storage_class"

	// varyingComment follows the stored rules. So it is replaced and rewound with them, also by releases that do not know it.
	varyingComment = "<!--" + varyingMinimumSize + "-->"
)

// withMinimumSize returns the document that stores the rules and the header's value.
func withMinimumSize(rules []byte, size string) ([]byte, error) {
	switch size {
	case defaultMinimumSize:
		return rules, nil
	case varyingMinimumSize:
		return append(rules, varyingComment...), nil
	}
	return nil, invalidArgument("x-amz-transition-default-minimum-object-size must be %s or %s.", defaultMinimumSize, varyingMinimumSize)
}

// cutMinimumSize is the inverse of withMinimumSize.
func cutMinimumSize(text []byte) (rules []byte, size string) {
	if rules, varies := bytes.CutSuffix(text, []byte(varyingComment)); varies {
		return rules, varyingMinimumSize
	}
	return text, defaultMinimumSize
}
