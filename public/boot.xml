<?xml version="1.0" encoding="utf-8"?>
<!-- What a tab's kernel brings up, in this order. Without a binding the tab runs alone. -->
<lull version="1">
  <security-manager/>
  <uri-manager/>
  <dispatcher/>
  <drivers>
    <driver name="webrtc"/>
  </drivers>
  <network-manager>
    <binding name="msgpack"/>
  </network-manager>
  <services>
    <service name="membership"/>
    <service name="abuse" needs="membership"/>
    <service name="groups" needs="membership"/>
    <service name="resources" needs="membership"/>
    <service name="blocks" needs="membership"/>
    <service name="ledger" needs="membership"/>
    <service name="queue" needs="membership blocks ledger"/>
    <service name="executor" needs="resources blocks ledger"/>
    <service name="scheduler" needs="resources ledger queue executor"/>
  </services>
</lull>
