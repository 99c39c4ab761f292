/** The XML namespace of the service's elements. */
export const serviceNamespace = 'urn:lull:gateway:1';

/** The WSDL document of the gateway at `url`. */
export const wsdl = (url: string) => `<?xml version="1.0"?>
<definitions name="Lull" targetNamespace="${serviceNamespace}" xmlns="http://schemas.xmlsoap.org/wsdl/" xmlns:l="${serviceNamespace}"
  xmlns:xs="http://www.w3.org/2001/XMLSchema" xmlns:soap="http://schemas.xmlsoap.org/wsdl/soap12/">
  <types>
    <xs:schema targetNamespace="${serviceNamespace}" elementFormDefault="qualified">
      <xs:element name="map"><xs:complexType><xs:sequence>
        <xs:element name="code" type="xs:string"/>
        <xs:element name="runtime" type="xs:string" minOccurs="0"/>
        <xs:element name="name" type="xs:string" minOccurs="0"/>
        <xs:element name="item" type="xs:string" minOccurs="0" maxOccurs="unbounded">
          <xs:annotation><xs:documentation>JSON</xs:documentation></xs:annotation>
        </xs:element>
        <xs:element name="shared" minOccurs="0" maxOccurs="unbounded">
          <xs:annotation><xs:documentation>A file that every item may read: the object id returned by POST /objects.</xs:documentation></xs:annotation>
          <xs:complexType><xs:attribute name="path" type="xs:string" use="required"/><xs:attribute name="object" type="xs:string" use="required"/></xs:complexType>
        </xs:element>
        <xs:element name="seed" type="xs:string" minOccurs="0"/>
      </xs:sequence></xs:complexType></xs:element>
      <xs:element name="mapResponse"><xs:complexType><xs:sequence>
        <xs:element name="value" type="xs:string" minOccurs="0" maxOccurs="unbounded">
          <xs:annotation><xs:documentation>JSON, in the order of the items.</xs:documentation></xs:annotation>
        </xs:element>
      </xs:sequence></xs:complexType></xs:element>
    </xs:schema>
  </types>
  <message name="map"><part name="parameters" element="l:map"/></message>
  <message name="mapResponse"><part name="parameters" element="l:mapResponse"/></message>
  <portType name="Jobs"><operation name="map"><input message="l:map"/><output message="l:mapResponse"/></operation></portType>
  <binding name="Soap" type="l:Jobs">
    <soap:binding transport="http://schemas.xmlsoap.org/soap/http"/>
    <operation name="map">
      <soap:operation soapAction="map" style="document"/>
      <input><soap:body use="literal"/></input>
      <output><soap:body use="literal"/></output>
    </operation>
  </binding>
  <service name="Lull"><port name="Jobs" binding="l:Soap"><soap:address location="${url}/soap"/></port></service>
</definitions>
`;
