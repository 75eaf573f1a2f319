apiVersion: v2
name: failover
description: A replicated store with a primary, standbys and automatic failover
type: application
version: 0.5.0
appVersion: 0.5.0
