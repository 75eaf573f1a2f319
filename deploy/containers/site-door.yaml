# The address at which the other site reaches this one, including pods that are not ready.
# Restrict access to that site, or set http.auth-token and site.auth-token.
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
