# The address at which the other site reaches this one, including pods that are not ready.
# It requires TLS and the token. To admit only that site, also set loadBalancerSourceRanges.
apiVersion: v1
kind: Service
metadata:
  name: site
  namespace: failover
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector:
    app: failover
  ports:
    - { name: http, port: 8080 }
