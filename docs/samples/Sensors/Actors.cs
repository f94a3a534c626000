using Akka.Actor;

namespace Sensors;

internal interface ISensorCommand
{
    string SensorId { get; }
}

internal sealed record Measure(string SensorId, double Celsius) : ISensorCommand;

internal sealed record GetSensor(string SensorId) : ISensorCommand;

internal sealed record SensorState(double? Celsius, string Node);

internal sealed record GetAlarms;

internal sealed record AlarmList(string[] Sensors, string Node);

/// <summary>Keeps the latest measurement of one sensor. Cluster Sharding runs it on one of the nodes.</summary>
internal sealed class Sensor : ReceiveActor
{
    private double? _celsius;

    public Sensor(string node, IActorRef alarms)
    {
        Receive<Measure>(measure =>
        {
            _celsius = measure.Celsius;
            alarms.Tell(measure);
            Sender.Tell(new SensorState(_celsius, node));
        });
        Receive<GetSensor>(_ => Sender.Tell(new SensorState(_celsius, node)));
    }
}

/// <summary>Lists the sensors that are too hot. The cluster runs one instance, on its oldest node.</summary>
internal sealed class Alarms : ReceiveActor
{
    private readonly SortedSet<string> _hot = new(StringComparer.Ordinal);

    public Alarms(string node)
    {
        Receive<Measure>(measure => measure.Celsius > 30, measure => _hot.Add(measure.SensorId));
        Receive<Measure>(measure => _hot.Remove(measure.SensorId));
        Receive<GetAlarms>(_ => Sender.Tell(new AlarmList([.. _hot], node)));
    }
}
