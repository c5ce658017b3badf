// Command outsider does what strangers do with the registry's proofs, with the packages note and
// tlog of golang.org/x/mod and none of the registry's code.
//
//	outsider verify POLICY CERTIFICATE
//	outsider follow POLICY ADDRESS STATE
//	outsider serve POLICY FOLDER
package main

import (
	"errors"
	"log"
	"os"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(arguments []string) error {
	usage := errors.New("verify POLICY CERTIFICATE, follow POLICY ADDRESS STATE, or serve POLICY FOLDER")
	if len(arguments) < 3 {
		return usage
	}
	p, err := readPolicy(arguments[1])
	switch {
	case err != nil:
		return err
	case arguments[0] == "verify":
		certificate, err := os.ReadFile(arguments[2])
		if err != nil {
			return err
		}
		return verify(p, string(certificate))
	case arguments[0] == "follow" && len(arguments) == 4:
		return follow(p, published(arguments[2]), arguments[3])
	case arguments[0] == "serve":
		return serve(p, arguments[2])
	}
	return usage
}

// first answers the first that is an error.
func first(all ...error) error {
	for _, err := range all {
		if err != nil {
			return err
		}
	}
	return nil
}
