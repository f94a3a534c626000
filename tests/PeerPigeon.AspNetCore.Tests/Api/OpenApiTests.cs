using System.Text.RegularExpressions;
using Newtonsoft.Json.Linq;
using PeerPigeon.AspNetCore.Tests.Fakes;

namespace PeerPigeon.AspNetCore.Tests.Api;

public sealed class OpenApiTests : IAsyncLifetime
{
    private ApiFixture _api = null!;
    private JObject _document = null!;

    public async Task InitializeAsync()
    {
        _api = await ApiFixture.StartAsync();
        _document = (JObject)(await _api.SendAsync("GET", "/openapi/v1.json", 200)).Body;
    }

    public async Task DisposeAsync() => await _api.DisposeAsync();

    [Theory]
    [InlineData("/api/status", "get", "200")]
    [InlineData("/api/peers", "get", "200 400")]
    [InlineData("/api/members", "get", "200")]
    [InlineData("/api/fleet", "get", "200")]
    [InlineData("/api/ping", "post", "200 400 404 409 413 503 504")]
    [InlineData("/api/members/{member}/status", "get", "200 400 404 409 503 504")]
    [InlineData("/api/members/{member}/queue/retry", "post", "200 400 404 409 413 503 504 507")]
    [InlineData("/api/members/{member}/store/losses", "delete", "200 400 404 409 503 504 507")]
    [InlineData("/api/networks", "get", "200 409 502")]
    [InlineData("/api/messages", "post", "200 202 400 404 409 413 503 504")]
    [InlineData("/api/publish", "post", "202 400 409 413 503")]
    [InlineData("/api/subscribe", "get", "200 400 409 503")]
    [InlineData("/api/enqueue", "post", "202 400 404 409 413 503 507")]
    [InlineData("/api/enqueue/all", "post", "202 400 404 409 413 503 507")]
    [InlineData("/api/queue", "get", "200 409")]
    [InlineData("/api/queue/messages", "get", "200 400 404 409")]
    [InlineData("/api/queue/messages/{messageId}", "get", "200 400 404 409")]
    [InlineData("/api/queue/cancel", "post", "200 400 404 409 413 507")]
    [InlineData("/api/queue/retry", "post", "200 400 404 409 413 507")]
    [InlineData("/api/queue/decrypt", "post", "200 400 409 413 507")]
    [InlineData("/api/queue/purge", "post", "200 400 404 409 413 507")]
    [InlineData("/api/queue/unsubscribe", "post", "200 400 404 409 413 503 507")]
    [InlineData("/api/wait-until-known", "post", "200 400 404 409 413 503")]
    [InlineData("/api/ask", "post", "200 400 404 409 413 502 503 504")]
    [InlineData("/api/ask/all", "post", "200 400 409 413 503")]
    [InlineData("/api/dht/{key}", "put", "200 400 403 409 413 503 507")]
    [InlineData("/api/dht/{key}", "get", "200 400 404 409 503")]
    [InlineData("/api/dht/{key}", "delete", "200 400 403 409 503")]
    [InlineData("/api/storage", "get", "200 400 409 503 507")]
    [InlineData("/api/storage/{name}", "get", "200 304 400 404 409 412 503 507")]
    [InlineData("/api/storage/{name}", "put", "200 400 403 409 412 413 503 504 507")]
    [InlineData("/api/storage/{name}", "post", "200 400 403 404 409 413 503 504 507")]
    [InlineData("/api/storage/{name}", "delete", "200 400 403 409 412 504 507")]
    [InlineData("/api/network", "put", "200 400 409 413")]
    [InlineData("/api/fallback", "put", "200 400 413 507")]
    [InlineData("/api/connect", "post", "200 400 409 413 503")]
    [InlineData("/api/disconnect", "post", "200")]
    [InlineData("/api/events", "get", "200 503")]
    public void Every_request_is_described_with_its_answers(string path, string method, string statuses)
    {
        JToken? operation = _document["paths"]?[path]?[method];

        Assert.True(operation is not null, $"no {method} {path} in {_document["paths"]}");
        Assert.NotEmpty((string)operation["summary"]!);
        Assert.Equal(statuses.Split(' ').Union(["401", "403"]).Order(), ((JObject)operation["responses"]!).Properties().Select(r => r.Name).Order());
    }

    [Fact]
    public void Keys_and_options_of_records_are_parameters()
    {
        JToken parameters = _document["paths"]!["/api/dht/{key}"]!["put"]!["parameters"]!;

        Assert.Equal(
            ["key", "space", "owned", "readers", "ttl", "homeOnly", "inGlobal"], parameters.Select(parameter => (string?)parameter["name"]));
        Assert.True((bool)parameters[0]!["required"]!);
    }

    [Fact]
    public void Names_and_options_of_documents_are_parameters()
    {
        JToken paths = _document["paths"]!;

        Assert.Equal(
            ["name", "space", "ttl", "ifVersion", "default", "asOf", "copies", "timeout", "bucket", "If-Match", "If-None-Match"],
            paths["/api/storage/{name}"]!["put"]!["parameters"]!.Select(parameter => (string?)parameter["name"]));
        Assert.Equal(
            ["prefix", "owner", "space", "after", "limit", "watch", "current", "bucket"],
            paths["/api/storage"]!["get"]!["parameters"]!.Select(parameter => (string?)parameter["name"]));
    }

    [Fact]
    public void OpenApi_document_has_no_duplicate_or_nonexistent_route()
    {
        string[] names = [.. _document.SelectTokens("$..operationId").Select(name => (string)name!)];

        Assert.Equal(names.Distinct().Count(), names.Length);
        Assert.All(((JObject)_document["paths"]!).Properties(), path => Assert.DoesNotContain("rest", path.Name, StringComparison.Ordinal));
    }

    [Fact]
    public void Every_field_that_a_handler_reads_is_documented()
    {
        IEnumerable<string> bodyFields = _document.SelectTokens("$..requestBody..properties").SelectMany(NamesOf);

        Assert.Contains("ifVersion", FieldsReadInSource());
        Assert.Empty(FieldsReadInSource().Except(bodyFields).Except(ParametersOf(_document)));
    }

    [Theory]
    [InlineData("paths['/api/messages'].post.requestBody..schema.required[*]", "content")]
    [InlineData("paths['/api/subscribe'].get.parameters[?(@.required)].name", "topic")]
    [InlineData("paths['/api/maps/{name}'].put.parameters[?(@.required)].name", "name field")]
    [InlineData("paths['/api/store/blocked/{owner}'].put.parameters[?(@.required)].name", "owner")]
    [InlineData("paths['/api/members/{member}/queue/messages'].get.parameters[?(@.required)].name", "member")]
    [InlineData("components.schemas.ReadyBody.required[*]", "status")]
    [InlineData("components.schemas.RecordKeptBody.required[*]", "key networkName owners")]
    [InlineData("components.schemas.DocumentBody.required[*]", "name value space writer timestamp version networkName verified")]
    public void Only_mandatory_fields_are_required(string path, string names) =>
        Assert.Equal(names, string.Join(' ', _document.SelectTokens(path)));

    [Theory]
    [InlineData("paths['/api/events'].get.responses.200.content", "text/event-stream")]
    [InlineData("paths['/api/storage'].get.responses.200.content", "application/json text/event-stream")]
    [InlineData("paths['/api/storage/{name}'].get.responses.200.headers", "ETag")]
    [InlineData("paths['/api/messages'].post.requestBody..properties.content", "description")]
    [InlineData("components.securitySchemes", "peerToken")]
    [InlineData("security[1]", "peerToken")]
    public void Details_that_the_generator_omits_are_added(string path, string names) =>
        Assert.Equal(names, string.Join(' ', _document.SelectTokens(path).SelectMany(NamesOf)));

    private static IEnumerable<string> NamesOf(JToken fields) => fields.Children<JProperty>().Select(field => field.Name);

    private static IEnumerable<string> ParametersOf(JToken scope) => scope.SelectTokens("..parameters[*].name").Select(name => (string)name!);

    // The names passed to the accessors of CommandFields.
    private static IEnumerable<string> FieldsReadInSource() =>
        Repository.SourcesOf("src/PeerPigeon.AspNetCore")
            .SelectMany(file => Regex.Matches(
                File.ReadAllText(file), @"(?<=(?<!Results)\.(?:Optional\w+|Text|Flag|Number|Value|Peer)\("")\w+",
                RegexOptions.None, TimeSpan.FromMinutes(1)))
            .Select(match => match.Value)
            .Distinct();
}
