all:
  vars:
    registry_operator: "@OPERATOR@"
registry_hosts:
  vars:
    ansible_user: "@SSH_USER@"
    ansible_port: @SSH_PORT@
    registry_client_port: @CLIENT_PORT@
  children:
    registry_members:
      hosts:
@MEMBERS@
    registry_spares:
      hosts:
@SPARES@
