// Command checker decides with Porcupine whether a history of calls to registers is linearizable.
//
//	checker HISTORY.json
//
// It prints {"verdict": "Ok" | "Illegal" | "Unknown", "key": ...}, where key names the first register that is not Ok.
// For an illegal register it also writes Porcupine's drawing to HISTORY.json.html.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"math"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// After this time the verdict on a register is Unknown.
const timeout = 30 * time.Second

// call mirrors Call in history.ts. Return and Result are nil if the outcome is unknown.
type call struct {
	Member   int
	Key      string
	Kind     string
	Expected int
	Value    int
	Call     int64
	Return   *int64
	Result   *int
}

// step returns the result of a call and the register's next value.
func step(value int, c call) (result, next int) {
	switch c.Kind {
	case "read", "weak-read":
		return value, value
	case "swap":
		return value, c.Value
	case "cas":
		if value == c.Expected {
			return 1, c.Value
		}
		return 0, value
	}
	panic("unknown kind of call: " + c.Kind)
}

var register = porcupine.Model{
	Init: func() any { return 0 },
	Step: func(state, input, _ any) (bool, any) {
		c := input.(call)
		result, next := step(state.(int), c)
		return c.Result == nil || *c.Result == result, next
	},
	DescribeOperation: func(input, _ any) string {
		c := input.(call)
		result, _ := json.Marshal(c.Result)
		return fmt.Sprintf("%s(expected %d, value %d) = %s", c.Kind, c.Expected, c.Value, result)
	},
}

// withoutUnseen removes each swap of unknown outcome whose value no call has returned, since each doubles the search. Such a swap may
// never have taken effect, so the removal cannot hide a violation. A cas depends on values that it does not return, so its key keeps all.
func withoutUnseen(history []porcupine.Operation) []porcupine.Operation {
	seen := map[int]bool{}
	for _, operation := range history {
		c := operation.Input.(call)
		if c.Kind == "cas" {
			return history
		}
		if c.Result != nil {
			seen[*c.Result] = true
		}
	}
	return slices.DeleteFunc(history, func(operation porcupine.Operation) bool {
		c := operation.Input.(call)
		return c.Result == nil && !seen[c.Value]
	})
}

func byKey(calls []call) map[string][]porcupine.Operation {
	histories := map[string][]porcupine.Operation{}
	for _, c := range calls {
		// A call with an unknown outcome stays open. It may take effect at any time, or after all others, which is the same as never.
		end := int64(math.MaxInt64)
		if c.Return != nil {
			end = *c.Return
		}
		histories[c.Key] = append(histories[c.Key], porcupine.Operation{ClientId: c.Member, Input: c, Call: c.Call, Return: end})
	}
	return histories
}

func check(path string) (verdict porcupine.CheckResult, key string, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", "", err
	}
	var calls []call
	if err := json.Unmarshal(text, &calls); err != nil {
		return "", "", err
	}
	histories := byKey(calls)
	for _, key := range slices.Sorted(maps.Keys(histories)) {
		verdict, info := porcupine.CheckOperationsVerbose(register, withoutUnseen(histories[key]), timeout)
		if verdict == porcupine.Illegal {
			return verdict, key, porcupine.VisualizePath(register, info, path+".html")
		}
		if verdict != porcupine.Ok {
			return verdict, key, nil
		}
	}
	return porcupine.Ok, "", nil
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: checker HISTORY.json")
	}
	verdict, key, err := check(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("{\"verdict\": %q, \"key\": %q}\n", verdict, key)
}
