# The objects that objects.yaml depends on.
apiVersion: v1
kind: Namespace
metadata: {name: teashop, labels: {proof: definition}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: blends.teashop.example, labels: {proof: definition}}
spec:
  group: teashop.example
  scope: Namespaced
  names: {kind: Blend, plural: blends, singular: blend}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns: [{name: Origin, type: string, jsonPath: .spec.origin}]
    selectableFields: [{jsonPath: .spec.origin}]
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec: {type: object, x-kubernetes-preserve-unknown-fields: true, properties: {origin: {type: string}}}
