apiVersion: v2
name: graphdb
description: A replicated, sharded graph database
type: application
version: "@VERSION@"
appVersion: "@VERSION@"
kubeVersion: ">=1.25.0-0"
