package main

import (
	"fmt"
	"go/types"
	"slices"
	"strings"
)

// A public declaration exposes an internal type if a user can reach that type from it: through a field, a parameter, a
// result or a method, in any number of steps. The next release would then promise the type, with all its fields and
// methods. So only the exposures of earlier releases are allowed.

// An exposure is a mention of an internal type that users can reach. Its names are those of the flattened package.
type exposure struct {
	site         string // a declaration, or a type's field or method, such as "Ωm/a.Plan.Seed"
	internalType string

	// isIndirect says that the site belongs to another exposed internal type.
	isIndirect bool
}

// movedPackages turns the released paths of exposed internal packages into today's. Users cannot import either path, so
// a move exposes nothing new.
var movedPackages = strings.NewReplacer(
	"senkei/harness/internal/", "senkei/internal/harness/",
	"senkei/internal/base/diskloss.", "senkei/internal/check/diskloss.",
	"senkei/internal/base/junit.", "senkei/internal/check/junit.",
	"senkei/internal/base/nodedata.", "senkei/internal/check/nodedata.",
	"senkei/internal/batch/tally.", "senkei/internal/check/tally.",
)

// newExposures returns a sorted message for each exposure in current that no release has.
func newExposures(releases []*types.Package, current *types.Package) []string {
	var released []exposure
	for _, release := range releases {
		for _, e := range exposures(release) {
			e.internalType = movedPackages.Replace(e.internalType)
			released = append(released, e)
		}
	}

	isReleased := func(e exposure) bool {
		// Exposed internal types may mention each other freely, since that gives users no further type.
		if e.isIndirect {
			return slices.ContainsFunc(released, func(r exposure) bool { return r.internalType == e.internalType })
		}

		// A released name may also become the alias of a type that has moved inside.
		hasSite := func(release *types.Package) bool { return release.Scope().Lookup(e.site) != nil }
		if isAlias(current.Scope().Lookup(e.site)) && slices.ContainsFunc(releases, hasSite) {
			return true
		}
		return slices.Contains(released, e)
	}

	var messages []string
	for _, e := range exposures(current) {
		if !isReleased(e) {
			messages = append(messages, unmark.Replace(fmt.Sprintf(
				"%s exposes %s: use a plain public type, or move the declaration under internal/", e.site, e.internalType)))
		}
	}
	slices.Sort(messages)
	return slices.Compact(messages)
}

// exposures returns all exposures of a flattened package.
func exposures(flat *types.Package) []exposure {
	w := &exposureWalker{flat: flat, public: map[*types.Named]bool{}, visited: map[*types.Named]bool{}}
	var exported []types.Object
	for _, name := range flat.Scope().Names() {
		object := flat.Scope().Lookup(name)
		if !object.Exported() {
			continue
		}
		exported = append(exported, object)
		if named := declaredType(object); named != nil {
			w.public[named] = true
		}
	}

	for _, object := range exported {
		named := declaredType(object)
		if named == nil {
			w.walk(exposure{site: object.Name()}, object.Type())
			continue
		}

		// An alias exposes the internal type that it names.
		if isInternal(named) {
			w.found = append(w.found, exposure{site: object.Name(), internalType: named.Obj().Name()})
		}
		w.walkMembers(exposure{site: object.Name(), isIndirect: isInternal(named)}, named)
	}
	return w.found
}

func isAlias(object types.Object) bool {
	name, ok := object.(*types.TypeName)
	return ok && name.IsAlias()
}

// declaredType returns the type of the flattened module that object defines or is an alias of, or nil if there is none.
func declaredType(object types.Object) *types.Named {
	if _, ok := object.(*types.TypeName); !ok {
		return nil
	}
	named, ok := types.Unalias(object.Type()).(*types.Named)
	if !ok || named.Obj().Pkg() != object.Pkg() || named.TypeArgs().Len() > 0 {
		return nil
	}
	return named
}

// isInternal reports whether a type of the flattened module was declared in an internal package.
func isInternal(t *types.Named) bool {
	name := t.Obj().Name()
	return isInternalPath(name[:strings.LastIndex(name, ".")])
}

// An exposureWalker visits every type that users of a flattened package can reach.
type exposureWalker struct {
	flat    *types.Package
	public  map[*types.Named]bool // the types that have a public name, if only through an alias
	visited map[*types.Named]bool // the other types whose members have been walked
	found   []exposure
}

// walk records the internal types that t mentions. The argument at says where t stands, and has no internalType.
func (w *exposureWalker) walk(at exposure, t types.Type) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		w.walkNamed(at, t)

	case *types.Map:
		w.walk(at, t.Key())
		w.walk(at, t.Elem())

	case interface{ Elem() types.Type }: // a pointer, slice, array or channel
		w.walk(at, t.Elem())

	case *types.Signature:
		w.walkConstraints(at, t.TypeParams())
		for parameter := range t.Params().Variables() {
			w.walk(at, parameter.Type())
		}
		for result := range t.Results().Variables() {
			w.walk(at, result.Type())
		}

	case *types.Struct:
		for field := range t.Fields() {
			// An embedded field lends its members to the struct, even if it is not exported itself.
			if field.Exported() || field.Embedded() {
				w.walk(at.member(field), field.Type())
			}
		}

	case *types.Interface:
		for method := range t.ExplicitMethods() {
			w.walkMethod(at, method)
		}
		for embedded := range t.EmbeddedTypes() {
			w.walk(at, embedded)
		}

	case *types.Union:
		for term := range t.Terms() {
			w.walk(at, term.Type())
		}
	}
}

func (w *exposureWalker) walkNamed(at exposure, t *types.Named) {
	for argument := range t.TypeArgs().Types() {
		w.walk(at, argument)
	}

	// Types of other modules cannot mention ours, and exposures walks each public type itself.
	t = t.Origin()
	if t.Obj().Pkg() != w.flat || w.public[t] {
		return
	}

	if isInternal(t) {
		at.internalType = t.Obj().Name()
		w.found = append(w.found, at)
	}
	if !w.visited[t] {
		w.visited[t] = true
		w.walkMembers(exposure{site: t.Obj().Name(), isIndirect: isInternal(t)}, t)
	}
}

func (w *exposureWalker) walkMembers(at exposure, t *types.Named) {
	w.walkConstraints(at, t.TypeParams())
	w.walk(at, t.Underlying())
	for method := range t.Methods() {
		w.walkMethod(at, method)
	}
}

func (w *exposureWalker) walkMethod(at exposure, method *types.Func) {
	if method.Exported() {
		w.walk(at.member(method), method.Type())
	}
}

func (w *exposureWalker) walkConstraints(at exposure, parameters *types.TypeParamList) {
	for parameter := range parameters.TypeParams() {
		w.walk(at, parameter.Constraint())
	}
}

// member returns e with its site narrowed to a field or a method.
func (e exposure) member(m types.Object) exposure {
	e.site += "." + m.Name()
	return e
}
